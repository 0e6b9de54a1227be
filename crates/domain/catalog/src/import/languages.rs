//! Translates the column names of German, French and Spanish exports into the names that the same systems use
//! in English, so that the rules for each system are written only once.

use super::header::normalize_column_name;

/// Each English column name, followed by its translations as [`normalize_column_name`] writes them.
const TRANSLATIONS: &[(&str, &str)] = &[
    (
        "SKU",
        "ref ugs artikelnummer artikel_nr artikelnr art_nr reference referencia reference_interne \
             referencia_interna interne_referenz code_article codigo_de_articulo",
    ),
    (
        "Name",
        "nombre nom artikelname produktname nom_de_l_article nom_du_produit nombre_del_articulo \
              nombre_del_producto titel titre titulo libelle kundenname name_des_kunden nom_du_client \
              nombre_del_cliente",
    ),
    ("Description", "beschreibung descripcion"),
    (
        "Barcode",
        "strichcode barcodes_ean code_barres code_barre code_a_barres codigo_de_barras codigo_barras",
    ),
    (
        "Category",
        "kategorie kategorien categorie categoria categorias warengruppe rayon famille familia \
                  produktkategorie categorie_de_produits categorie_d_article categoria_de_producto",
    ),
    (
        "Price",
        "preis verkaufspreis vk prix prix_de_vente precio precio_de_venta precio_venta pvp",
    ),
    (
        "Regular price",
        "regularer_preis tarif_regulier precio_normal",
    ),
    ("Sale price", "angebotspreis tarif_promo precio_rebajado"),
    (
        "Default price",
        "standardpreis prix_par_defaut precio_por_defecto precio_predeterminado",
    ),
    (
        "Cost",
        "kosten einkaufspreis ek cout prix_d_achat coste costo precio_de_compra",
    ),
    (
        "Sold by weight",
        "verkauf_nach_gewicht nach_gewicht_verkauft verkauft_nach_gewicht vendu_au_poids \
                        vendu_par_poids vente_au_poids vendido_por_peso",
    ),
    (
        "Unit",
        "einheit masseinheit mengeneinheit unite unite_de_mesure unidad unidad_de_medida",
    ),
    (
        "Available for sale",
        "zum_verkauf_verfugbar verfugbar_zum_verkauf verfugbar_fur_den_verkauf \
                            disponible_a_la_vente disponible_pour_la_vente disponible_para_la_venta \
                            disponibles_para_la_venta",
    ),
    (
        "Stock",
        "bestand lager lagerbestand auf_lager vorratig vorratige_menge menge en_stock quantite \
               quantite_en_stock en_inventario inventario existencias cantidad cantidad_a_mano",
    ),
    (
        "Low stock",
        "geringe_lagermenge niedriger_bestand mindestbestand stock_faible stock_bas \
                   montant_de_stock_faible existencias_bajas cantidad_de_bajo_inventario stock_minimo",
    ),
    ("Brand", "marke marken marque marques marca marcas"),
    ("Type", "typ tipo"),
    ("Parent", "ubergeordnetes_produkt superior"),
    (
        "Variation Name",
        "variantenname name_der_variante nom_de_la_variante nom_de_la_variation \
                        nombre_de_la_variante nombre_de_la_variacion",
    ),
    (
        "Option # name",
        "name_der_option_# option_#_nom nom_de_l_option_# opcion_#_nombre nombre_de_la_opcion_#",
    ),
    (
        "Attribute # name",
        "attribut_#_name nom_de_l_attribut_# nombre_del_atributo_#",
    ),
    (
        "Option # value",
        "option_#_wert wert_der_option_# option_#_valeur valeur_de_l_option_# opcion_#_valor \
                        valor_de_la_opcion_#",
    ),
    (
        "Attribute # value(s)",
        "attribut_#_wert_e valeur_s_de_l_attribut_# valor_es_del_atributo_#",
    ),
    (
        "Tax",
        "steuer steuersatz taxe taux_de_tva impuesto tipo_de_iva",
    ),
    ("Tax class", "steuerklasse classe_de_tva clase_de_impuesto"),
    (
        "Tax status",
        "steuerstatus etat_de_la_tva estado_del_impuesto",
    ),
    (
        "Customer Taxes",
        "steuern_verkauf verkaufssteuern kundensteuern taxes_a_la_vente taxes_de_vente \
                        impuestos_cliente impuestos_del_cliente impuestos_de_venta impuestos_de_ventas",
    ),
    ("Archived", "archiviert archive archivado"),
    ("Active", "aktiv actif activo"),
    (
        "Contains Alcohol",
        "enthalt_alkohol contient_de_l_alcool contiene_alcohol",
    ),
    (
        "Valid from",
        "gultig_ab valable_a_partir_du valide_a_partir_du date_d_effet valido_desde vigente_desde",
    ),
    (
        "Customer ID",
        "kundennummer kunden_id kunden_nr id_client id_du_client numero_client numero_de_client \
                     id_del_cliente id_de_cliente id_cliente numero_de_cliente",
    ),
    ("First Name", "vorname prenom"),
    (
        "Last Name",
        "nachname familienname nom_de_famille apellido apellidos",
    ),
    (
        "Email",
        "e_mail_adresse adresse_e_mail courriel correo correo_electronico",
    ),
    (
        "Phone",
        "telefon telefonnummer telephone numero_de_telephone telefono numero_de_telefono",
    ),
    ("Note", "notiz remarque nota"),
    (
        "Points",
        "punkte punktestand solde_de_points puntos saldo_de_puntos",
    ),
    ("Balance", "saldo guthaben solde"),
    (
        "Gift card number",
        "gutscheinnummer gutscheincode geschenkkarte carte_cadeau numero_de_carte_cadeau \
                          tarjeta_regalo tarjeta_de_regalo numero_de_tarjeta_de_regalo",
    ),
];

/// The words that start the name of a yes-or-no column for one tax, as in `Tax - GST (5%)`.
const TAX_PREFIXES: [&str; 7] = [
    "tax",
    "steuer",
    "steuern",
    "taxe",
    "impot",
    "impuesto",
    "impuestos",
];

/// Square appends a location to these names, without brackets.
const LOCATED: [(&str, &str); 2] = [
    ("Price", "preis prix precio"),
    (
        "Current Quantity",
        "aktuelle_menge aktuelle_anzahl quantite_actuelle cantidad_actual",
    ),
];

/// Returns the English names of a file's columns. A name without a translation is returned unchanged.
pub(super) fn english_names(names: &[String]) -> Vec<String> {
    let is_square = names.iter().any(|name| name.eq_ignore_ascii_case("token"));
    let english = names.iter().map(|name| match translate(name) {
        Some(english) => english,
        None if is_square && let Some(english) = translate_located(name) => english,
        None => name.clone(),
    });
    english.collect()
}

fn translate(name: &str) -> Option<String> {
    if let Some((prefix, tax)) = name.split_once(" - ")
        && TAX_PREFIXES.contains(&normalize_column_name(prefix).as_str())
    {
        return Some(format!("Tax - {tax}"));
    }
    // WooCommerce's `¿En inventario?` holds yes or no, not a quantity.
    if name.ends_with('?') {
        return None;
    }
    let (name, location) = name.split_at(name.find(" [").unwrap_or(name.len()));
    let plain = normalize_column_name(name);
    let number = crate::matching::digits_of(&plain);
    let pattern = plain.replace(|c: char| c.is_ascii_digit(), "#");
    let (english, _) = TRANSLATIONS
        .iter()
        .find(|(_, translations)| translations.split(' ').any(|known| known == pattern))?;
    Some(match (*english, location) {
        ("Stock", _) if !location.is_empty() => format!("In stock{location}"),
        _ => english.replace('#', &number) + location,
    })
}

fn translate_located(name: &str) -> Option<String> {
    let plain = normalize_column_name(name);
    LOCATED.iter().find_map(|(english, translations)| {
        let mut starts = translations.split(' ');
        let location = starts.find_map(|start| plain.strip_prefix(start)?.strip_prefix('_'))?;
        Some(format!("{english} {location}"))
    })
}
