//! Picks an image for an item from the words in its name. The images are open-source emoji art, so a new
//! store has them without any setup.
//!
//! A wrong image is worse than none, so only whole words count, and only the word that says what the item is.

use catalog::{Language, fold_text};
use itertools::Itertools;
use twemoji_assets::png::PngTwemojiAsset;
use twemoji_assets::png::codes::*;

/// A 72 × 72 PNG image with a unique name.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct ItemImage {
    pub name: &'static str,
    pub png: &'static [u8],
}

const fn from_emoji(asset: &PngTwemojiAsset) -> ItemImage {
    ItemImage {
        name: asset.emoji,
        png: asset.data.0,
    }
}

/// Pairs each image with the nouns that select it, in all four languages. A hyphen joins two words.
#[rustfmt::skip]
static PRODUCTS: &[(PngTwemojiAsset, &str)] = &[
    (U_1F4B3, "gift-card geschenkkarte carte-cadeau tarjeta-regalo"),
    (U_1F35E, "bread loaf brot toastbrot vollkornbrot roggenbrot mischbrot pain pan"),
    (U_1F950, "croissant buttercroissant cruasan"),
    (U_1F956, "baguette"),
    (U_1F968, "pretzel brezel laugenbrezel bretzel"),
    (U_1F96F, "bagel"),
    (U_1F369, "doughnut donut"),
    (U_1F9C1, "cupcake muffin"),
    (U_1F967, "pie"),
    (U_1F370, "cake cheesecake torte gateau tarta"),
    (U_1F36A, "cookie keks galleta"),
    (U_1F36B, "chocolate chocolate-bar schokolade chocolat"),
    (U_1F36C, "candy bonbon"),
    (U_1F36F, "honey honig miel"),
    (U_1F368, "ice-cream gelato sorbet eiscreme speiseeis glace helado"),
    (U_1F35F, "fries frites"),
    (U_1F37F, "popcorn"),
    (U_1F95C, "peanut erdnusse cacahuete"),
    (U_1F9C3, "juice saft apfelsaft orangensaft jus zumo jugo"),
    (U_1F964, "cola soda root-beer ginger-ale ginger-beer"),
    (U_1F4A7, "water wasser mineralwasser eau agua"),
    (U_2615, "coffee coffee-beans espresso kaffee cafe"),
    (U_1FAD6, "tea tee the te"),
    (U_1F37A, "beer ale lager stout pilsner ipa bier pils biere cerveza"),
    (U_1F37E, "champagne prosecco sekt cava sparkling-wine"),
    (U_1F377, "red-wine merlot cabernet rotwein vin-rouge vino-tinto"),
    (U_1F943, "whiskey whisky bourbon"),
    (U_1F95B, "milk milch vollmilch lait leche"),
    (U_1F9C8, "butter beurre mantequilla"),
    (U_1F9C0, "cheese cheddar gouda emmental kase fromage queso"),
    (U_1F95A, "egg eier oeuf huevo"),
    (U_1F355, "pizza"),
    (U_1F354, "burger hamburger"),
    (U_1F96A, "sandwich"),
    (U_1F32F, "burrito"),
    (U_1F95F, "dumpling"),
    (U_1F35D, "spaghetti espagueti"),
    (U_1F35A, "rice reis riz arroz"),
    (U_1F372, "soup suppe soupe sopa"),
    (U_1F963, "cereal oatmeal granola muesli musli"),
    (U_1F957, "salad"),
    (U_1F953, "bacon"),
    (U_1F357, "chicken drumstick hahnchen poulet pollo"),
    (U_1F969, "steak ribeye sirloin"),
    (U_1F364, "shrimp garnele crevette gamba"),
    (U_1F41F, "salmon trout tilapia haddock cod lachs saumon"),
    (U_1FAD2, "olive aceituna"),
    (U_1F9C2, "salt salz sel sal"),
    (U_1F490, "flower bouquet blumenstrauss"),
    (U_1F9FB, "toilet-paper bath-tissue toilettenpapier"),
    (U_1FAA5, "toothbrush zahnburste"),
    (U_1F9FC, "soap seife savon jabon"),
    (U_1F9FD, "sponge schwamm eponge esponja"),
    (U_1F9F4, "shampoo lotion sunscreen shampooing champu"),
    (U_1FA92, "razor"),
    (U_1F4A1, "light-bulb"),
    (U_1F50B, "battery batteries batterien"),
    (U_1F56F, "candle kerze bougie vela"),
    (U_1F4F0, "newspaper zeitung"),
    (U_1F6CD, "shopping-bag tote-bag paper-bag tragetasche"),
];

/// The same for produce. These words are also flavors and scents, so they count only on their own.
#[rustfmt::skip]
static PRODUCE: &[(PngTwemojiAsset, &str)] = &[
    (U_1F349, "watermelon wassermelone pasteque sandia"),
    (U_1F348, "melon cantaloupe honeydew"),
    (U_1F34C, "banana banane platano"),
    (U_1F34E, "apple apfel pomme manzana"),
    (U_1F350, "pear birne poire pera"),
    (U_1F34A, "orange clementine tangerine mandarin mandarine naranja"),
    (U_1F34B, "lemon zitrone citron limon"),
    (U_1F34B_200D_1F7E9, "lime limette lima"),
    (U_1F34D, "pineapple ananas pina"),
    (U_1F96D, "mango mangue"),
    (U_1F351, "peach pfirsich peche melocoton"),
    (U_1F352, "cherry cherries kirsche cerise cereza"),
    (U_1F353, "strawberry strawberries erdbeere fraise fresa"),
    (U_1FAD0, "blueberry blueberries heidelbeere myrtille"),
    (U_1F347, "grape traube uva"),
    (U_1F95D, "kiwi kiwifruit"),
    (U_1F345, "tomato tomate"),
    (U_1F965, "coconut kokosnuss"),
    (U_1F951, "avocado avocat aguacate"),
    (U_1F346, "eggplant aubergine berenjena"),
    (U_1F954, "potato kartoffel patata"),
    (U_1F955, "carrot karotte mohre carotte zanahoria"),
    (U_1F33D, "corn"),
    (U_1FAD1, "poivron pimiento"),
    (U_1F952, "cucumber gurke salatgurke concombre pepino"),
    (U_1F966, "broccoli brokkoli brocoli"),
    (U_1F96C, "lettuce kopfsalat laitue lechuga"),
    (U_1F9C4, "garlic knoblauch ail ajo"),
    (U_1F9C5, "onion zwiebel oignon cebolla"),
    (U_1F344_200D_1F7EB, "mushroom champignon"),
];

/// Words that do not change what kind of produce an item is.
const VARIETIES: &str = "organic fresh loose large small red yellow white navel gala fuji roma hass seedless \
    bio lose rot rote gelbe rouge jaune rojo roja";

/// Pairs of words that are not what their main noun suggests.
const FALSE_FRIENDS: &str = "peanut-butter almond-butter apple-butter body-butter cocoa-butter rice-cake \
    crab-cake baking-soda washing-soda micellar-water hot-chocolate cream-cheese cottage-cheese english-muffin \
    chocolate-egg epsom-salt bath-salt dishwasher-salt dish-soap laundry-soap potato-salad pasta-salad \
    tuna-salad chicken-salad egg-salad fruit-salad iced-tea and-cheese";

/// Words that begin a qualifier or join a second noun, as in "Pizza with Ham" or "Pommes de terre".
const LINKS: &str = "with in for mit im fur au aux a de du con para";

fn is_listed(list: &str, word: &str) -> bool {
    list.split_ascii_whitespace().any(|known| {
        let ending = word.strip_prefix(known);
        ending.is_some_and(|ending| {
            matches!(ending, "" | "s") || (known.len() > 3 && matches!(ending, "es" | "n"))
        })
    })
}

fn find(table: &[(PngTwemojiAsset, &str)], word: &str) -> Option<ItemImage> {
    let found = table.iter().find(|(_, nouns)| is_listed(nouns, word));
    found.map(|(asset, _)| from_emoji(asset))
}

/// Returns the image for an item name in the store's language, or `None` if no image is certain to be right.
pub fn image_for_item(name: &str, language: Language) -> Option<ItemImage> {
    let name = fold_text(name).replace('&', "and");
    // The text after a comma or a size describes the variety.
    let phrase = name.split([',', '(']).next()?;
    let is_size =
        |word: &&str| word.starts_with(|c: char| c.is_ascii_digit()) && !word.ends_with('%');
    let words = Vec::from_iter(phrase.split_whitespace().take_while(|word| !is_size(word)));
    let nouns = words.iter().filter(|word| !is_listed(VARIETIES, word));
    if let Ok(only) = nouns.exactly_one()
        && let Some(image) = find(PRODUCE, only)
    {
        return Some(image);
    }
    let is_link = |word: &&str| LINKS.split(' ').any(|link| link == *word);
    let (noun, pair) = match language {
        Language::English | Language::German => {
            let words = words.split(is_link).next()?;
            // These French, Spanish and German nouns are also English words.
            let is_tee = language == Language::English && is_listed("tee", words.last()?);
            if is_tee || is_listed("pan pain the", words.last()?) {
                return None;
            }
            (words.last()?, words.last_chunk::<2>())
        }
        // A second noun can change the meaning entirely: "pain au chocolat", "eau de toilette".
        Language::French | Language::Spanish if words.iter().any(is_link) => return None,
        Language::French | Language::Spanish => (words.first()?, words.first_chunk::<2>()),
    };
    match pair.map(|pair| pair.join("-")) {
        Some(pair) if is_listed(FALSE_FRIENDS, &pair) => None,
        pair => pair
            .and_then(|pair| find(PRODUCTS, &pair))
            .or_else(|| find(PRODUCTS, noun)),
    }
}

/// Returns the image with this [`ItemImage::name`].
pub fn image_named(name: &str) -> Option<ItemImage> {
    let mut images = PRODUCTS
        .iter()
        .chain(PRODUCE)
        .map(|(asset, _)| from_emoji(asset));
    images.find(|image| image.name == name)
}

/// Returns up to two initials to show for an item without an image.
pub fn initials(name: &str) -> String {
    let words = name.split(',').next().unwrap_or(name).split_whitespace();
    let letters = words.filter_map(|word| word.chars().next());
    let mut letters = Vec::from_iter(
        letters
            .take_while(|c| !c.is_numeric())
            .filter(|c| c.is_alphabetic()),
    );
    if letters.len() < 2 {
        return name
            .chars()
            .filter(|c| c.is_alphanumeric())
            .take(2)
            .collect();
    }
    letters.truncate(2);
    letters.into_iter().flat_map(char::to_uppercase).collect()
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn an_item_gets_the_right_image_or_none() {
        let check = |language, name: &str, expected: &str| {
            let found = image_for_item(name, language).map_or("", |image| image.name);
            assert_eq!(found, expected, "{name}");
        };
        for (name, expected) in [
            ("Bananas, organic", "🍌"),
            ("Apples Fuji", "🍎"),
            ("Crew tee", ""),
            ("Whole wheat bread 500 g", "🍞"),
            ("Hazy India Pale Ale, 16 oz", "🍺"),
            ("Snowmere 2% Milk, 1 gal", "🥛"),
            ("Coffee beans 500 g", "☕"),
            ("Thistledown Coffee Ice Cream, pint", "🍨"),
            ("Honeydew", "🍈"),
            ("Corner Pantry Oatmeal", "🥣"),
            ("Nectarines, yellow", ""),
            ("Plums, black", ""),
            ("Grapefruit, red", ""),
            ("Sweet potatoes", ""),
            ("Sea Salt Potato Chips, 8 oz", ""),
            ("Strawberry Jam, 12 oz", ""),
            ("Yogurt strawberry 150 g", ""),
            ("Peanut Butter, creamy", ""),
            ("Tuna in Water", ""),
            ("Kettle 1.7 l", ""),
            ("Frying pan", ""),
        ] {
            check(Language::English, name, expected);
        }
        check(Language::German, "Äpfel, rot", "🍎");
        check(Language::French, "Lait entier 1 l", "🥛");
        check(Language::French, "Pommes de terre", "");
        check(Language::French, "Eau de toilette", "");
        assert_eq!(initials("Kettle 1.7 l"), "Ke");
        assert_eq!(initials("Sweet potatoes"), "SP");
    }
}
