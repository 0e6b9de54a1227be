//! Picks an image for an item from the words in its name. The images are open-source emoji art, so a new
//! store has them without any setup. This module does not depend on egui.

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

/// Pairs each image with the word prefixes that select it. The prefixes cover English, German, French and
/// Spanish. If a word matches several entries, the first entry wins.
#[rustfmt::skip]
static KEYWORDS: &[(ItemImage, &[&str])] = &[
    (from_emoji(&U_1F4B3), &["gift-card", "giftcard", "geschenkkarte"]),
    (from_emoji(&U_1F37C), &["infant", "baby", "diaper", "windel"]),
    (from_emoji(&U_1F436), &["dog", "hund", "chien", "perro"]),
    (from_emoji(&U_1F431), &["cat", "katze", "chat", "gato"]),
    (from_emoji(&U_1F35E), &["bread", "loaf", "brot", "pain", "toast", "rye", "sourdough"]),
    (from_emoji(&U_1F950), &["croissant"]),
    (from_emoji(&U_1F956), &["baguette", "roll", "brötchen", "ciabatta"]),
    (from_emoji(&U_1F968), &["pretzel", "brezel"]),
    (from_emoji(&U_1F96F), &["bagel"]),
    (from_emoji(&U_1F369), &["doughnut", "donut", "berliner"]),
    (from_emoji(&U_1F9C1), &["muffin", "cupcake"]),
    (from_emoji(&U_1F967), &["pie", "tart", "quiche"]),
    (from_emoji(&U_1F370), &["cake", "kuchen", "torte", "gâteau"]),
    (from_emoji(&U_1F36A), &["cookie", "biscuit", "keks", "galleta", "cracker"]),
    (from_emoji(&U_1F36B), &["chocolate", "schokolade", "chocolat", "cocoa", "brownie"]),
    (from_emoji(&U_1F36C), &["candy", "gum", "bonbon", "caramel", "licorice"]),
    (from_emoji(&U_1F36F), &["jam", "honey", "honig", "miel", "marmalade", "konfitüre", "syrup", "preserve"]),
    (from_emoji(&U_1F368), &["ice-cream", "sorbet", "gelato", "eis", "glace"]),
    (from_emoji(&U_1F35F), &["chip", "fries", "crisp"]),
    (from_emoji(&U_1F37F), &["popcorn"]),
    (from_emoji(&U_1F95C), &["peanut", "nut", "almond", "cashew", "pistachio", "nuss", "walnut", "pecan", "trail"]),
    (from_emoji(&U_1F9C3), &["juice", "saft", "jus", "zumo", "lemonade", "nectar", "cider"]),
    (from_emoji(&U_1F964), &["cola", "soda", "limonade", "tonic", "seltzer", "root"]),
    (from_emoji(&U_1F349), &["watermelon", "wassermelone"]),
    (from_emoji(&U_1F348), &["melon", "cantaloupe", "honeydew"]),
    (from_emoji(&U_1F4A7), &["water", "wasser", "eau", "agua"]),
    (from_emoji(&U_2615), &["coffee", "kaffee", "café", "espresso"]),
    (from_emoji(&U_1FAD6), &["tea", "tee", "thé", "chai"]),
    (from_emoji(&U_1F37A), &["beer", "ale", "lager", "stout", "bier", "bière", "cerveza", "pilsner", "porter", "ipa"]),
    (from_emoji(&U_1F37E), &["champagne", "prosecco", "sparkling", "sekt", "cava"]),
    (from_emoji(&U_1F377), &["wine", "wein", "vin", "vino", "rioja", "merlot", "cabernet", "chardonnay", "riesling", "pinot", "rosé"]),
    (from_emoji(&U_1F943), &["whiskey", "whisky", "bourbon", "rum", "gin", "vodka", "brandy", "tequila", "liqueur"]),
    (from_emoji(&U_1F95B), &["milk", "milch", "lait", "leche", "cream", "sahne", "kefir", "yogurt", "yoghurt", "joghurt"]),
    (from_emoji(&U_1F9C8), &["butter", "beurre", "mantequilla", "margarine"]),
    (from_emoji(&U_1F9C0), &["cheese", "käse", "fromage", "queso", "cheddar", "gouda", "brie", "mozzarella", "parmesan", "feta", "swiss"]),
    (from_emoji(&U_1F95A), &["egg", "ei", "eier", "œuf", "huevo"]),
    (from_emoji(&U_1F355), &["pizza"]),
    (from_emoji(&U_1F354), &["burger", "patty"]),
    (from_emoji(&U_1F96A), &["sandwich"]),
    (from_emoji(&U_1F32F), &["burrito", "tortilla", "wrap", "taco"]),
    (from_emoji(&U_1F95F), &["dumpling", "ravioli", "gnocchi", "pierogi"]),
    (from_emoji(&U_1F35D), &["spaghetti", "pasta", "noodle", "macaroni", "penne", "nudel", "fusilli", "linguine", "lasagn"]),
    (from_emoji(&U_1F35A), &["rice", "reis", "riz", "arroz", "quinoa", "couscous"]),
    (from_emoji(&U_1F372), &["soup", "stew", "suppe", "soupe", "sopa", "broth", "chili", "curry"]),
    (from_emoji(&U_1F963), &["cereal", "oat", "granola", "müsli", "muesli", "flakes", "porridge"]),
    (from_emoji(&U_1F957), &["salad", "salat", "slaw", "hummus"]),
    (from_emoji(&U_1F953), &["bacon", "speck", "prosciutto", "pancetta"]),
    (from_emoji(&U_1F357), &["chicken", "turkey", "huhn", "hähnchen", "poulet", "pollo", "duck"]),
    (from_emoji(&U_1F969), &["beef", "steak", "rind", "pork", "lamb", "veal", "ribeye", "sirloin", "chop", "roast"]),
    (from_emoji(&U_1F356), &["ham", "sausage", "wurst", "schinken", "jambon", "salami", "jamón", "bratwurst", "pastrami"]),
    (from_emoji(&U_1F364), &["shrimp", "prawn", "garnele"]),
    (from_emoji(&U_1F980), &["crab", "lobster"]),
    (from_emoji(&U_1F41F), &["fish", "fisch", "salmon", "lachs", "tuna", "cod", "trout", "tilapia", "haddock", "sardine"]),
    (from_emoji(&U_1F34C), &["banan", "plátano"]),
    (from_emoji(&U_1F34E), &["apple", "apfel", "äpfel", "pomme", "manzana"]),
    (from_emoji(&U_1F350), &["pear", "birne", "poire"]),
    (from_emoji(&U_1F34A), &["orange", "clementine", "tangerine", "mandarin", "grapefruit"]),
    (from_emoji(&U_1F34B), &["lemon", "zitrone", "citron", "limón"]),
    (from_emoji(&U_1F34B_200D_1F7E9), &["lime", "limette"]),
    (from_emoji(&U_1F34D), &["pineapple", "ananas", "piña"]),
    (from_emoji(&U_1F96D), &["mango", "papaya"]),
    (from_emoji(&U_1F351), &["peach", "nectarine", "apricot", "pfirsich", "plum"]),
    (from_emoji(&U_1F352), &["cherr", "kirsche", "cerise"]),
    (from_emoji(&U_1F353), &["strawberr", "raspberr", "erdbeer", "fraise", "fresa"]),
    (from_emoji(&U_1FAD0), &["blueberr", "blackberr", "heidelbeer", "cranberr"]),
    (from_emoji(&U_1F347), &["grape", "traube", "raisin", "uva"]),
    (from_emoji(&U_1F95D), &["kiwi"]),
    (from_emoji(&U_1F345), &["tomato", "tomate", "ketchup", "salsa"]),
    (from_emoji(&U_1F965), &["coconut", "kokos"]),
    (from_emoji(&U_1F951), &["avocado", "guacamole", "aguacate"]),
    (from_emoji(&U_1F346), &["eggplant", "aubergine"]),
    (from_emoji(&U_1F954), &["potato", "kartoffel", "yam"]),
    (from_emoji(&U_1F955), &["carrot", "karotte", "möhre", "carotte"]),
    (from_emoji(&U_1F33D), &["corn", "mais", "maize"]),
    (from_emoji(&U_1FAD1), &["pepper", "paprika", "poivron"]),
    (from_emoji(&U_1F336), &["chile", "jalape", "habanero"]),
    (from_emoji(&U_1F952), &["cucumber", "gurke", "zucchini", "squash", "pickle"]),
    (from_emoji(&U_1F966), &["broccoli", "cauliflower", "brokkoli", "blumenkohl"]),
    (from_emoji(&U_1F96C), &["lettuce", "spinach", "kale", "cabbage", "chard", "celery", "salat", "herb", "basil", "parsley", "cilantro"]),
    (from_emoji(&U_1F9C4), &["garlic", "knoblauch", "ail"]),
    (from_emoji(&U_1F9C5), &["onion", "zwiebel", "shallot", "leek", "scallion"]),
    (from_emoji(&U_1FADB), &["pea", "peas", "erbse"]),
    (from_emoji(&U_1FAD8), &["bean", "bohne", "lentil", "chickpea"]),
    (from_emoji(&U_1F344_200D_1F7EB), &["mushroom", "pilz", "champignon"]),
    (from_emoji(&U_1FAD2), &["olive", "oil", "öl", "huile"]),
    (from_emoji(&U_1F9C2), &["salt", "salz", "spice", "sugar", "flour", "mehl"]),
    (from_emoji(&U_1F96B), &["canned", "can", "dose"]),
    (from_emoji(&U_1F490), &["flower", "bouquet", "bunch", "blume", "rose", "tulip"]),
    (from_emoji(&U_1F9FB), &["paper", "tissue", "towel", "napkin", "papier"]),
    (from_emoji(&U_1FAA5), &["toothpaste", "toothbrush", "zahn", "dental", "floss"]),
    (from_emoji(&U_1F9FC), &["soap", "seife", "detergent", "bleach", "cleaner"]),
    (from_emoji(&U_1F9FD), &["sponge", "schwamm"]),
    (from_emoji(&U_1F9F4), &["shampoo", "lotion", "conditioner", "sunscreen", "deodorant"]),
    (from_emoji(&U_1FA92), &["razor", "shav"]),
    (from_emoji(&U_1F48A), &["vitamin", "aspirin", "ibuprofen", "tablet", "bandage"]),
    (from_emoji(&U_1F4A1), &["bulb", "lamp", "lampe"]),
    (from_emoji(&U_1F50B), &["batter"]),
    (from_emoji(&U_1F56F), &["candle", "kerze"]),
    (from_emoji(&U_1F4F0), &["newspaper", "magazine", "zeitung"]),
    (from_emoji(&U_1F455), &["apron", "shirt", "coat", "socks"]),
    (from_emoji(&U_1F6CD), &["bag", "tüte", "sac"]),
    (from_emoji(&U_1F9F9), &["broom", "mop", "besen"]),
];

/// Returns the image for an item name, or `None` if no word in it is recognized.
pub fn image_for_item(name: &str) -> Option<ItemImage> {
    let name = name
        .to_lowercase()
        .replace("ice cream", "ice-cream")
        .replace("gift card", "gift-card");
    // Try the text before the comma first, because the text after it usually just describes the variety.
    let (main, rest) = name.split_once(',').unwrap_or((&name, ""));
    match_last_keyword(main).or_else(|| match_last_keyword(rest))
}

/// Matches the last recognized word, so "potato chip" gets the image for chips.
fn match_last_keyword(words: &str) -> Option<ItemImage> {
    let words = words.split(|c: char| !c.is_alphanumeric() && c != '-');
    words
        .rev()
        .filter(|word| !word.is_empty())
        .find_map(|word| {
            let fits = |prefix: &&str| match prefix.chars().count() {
                // A short prefix must match the whole word. Otherwise, it would match too many unrelated
                // words.
                0..=3 => word.trim_end_matches('s') == *prefix || word == *prefix,
                _ => word.starts_with(*prefix),
            };
            let found = KEYWORDS
                .iter()
                .find(|(_, prefixes)| prefixes.iter().any(fits));
            found.map(|(image, _)| *image)
        })
}

/// Returns up to two initials to show for an item without an image.
pub fn initials(name: &str) -> String {
    let words = name
        .split_whitespace()
        .filter_map(|word| word.chars().next());
    let letters: Vec<char> = words.filter(|c| c.is_alphanumeric()).take(2).collect();
    letters.into_iter().flat_map(char::to_uppercase).collect()
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn items_get_the_expected_image() {
        let check = |name: &str, expected: &str| {
            let found = image_for_item(name).map(|image| image.name);
            assert_eq!(found, Some(expected), "{name}");
        };
        check("Bananas, organic", "🍌");
        check("Sea Salt Potato Chips, 8 oz", "🍟");
        check("Strawberry Jam, 12 oz", "🍯");
        check("Apples, Fuji", "🍎");
        check("Whole wheat bread 500 g", "🍞");
        check("Hazy India Pale Ale, 16 oz", "🍺");
        check("Milk 1 l", "🥛");
        check("Watermelon", "🍉");
        check("Peanut Butter, creamy", "🧈");
        check("Coffee beans 500 g", "🫘");
        assert_eq!(image_for_item("Kettle 1.7 l"), None);
        assert_eq!(initials("Kettle 1.7 l"), "K1");
    }
}
