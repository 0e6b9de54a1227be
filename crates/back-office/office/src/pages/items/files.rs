//! Exports items as CSV.

use catalog::Item;

use super::list;
use crate::pages::stock::SiteStock;
use crate::{Cx, OfficeError, PageReply, PageResult, Permit};

pub(super) fn export(cx: &Cx) -> PageResult {
    let records = cx.records()?;
    let rows = list::select(cx, &records, usize::MAX)?.items;
    let stock = cx.stock()?;
    let file = write_csv(
        &*records,
        rows.iter().map(|row| &*row.item),
        cx.may(Permit::Costs).then_some(&stock),
    );
    Ok(PageReply::csv(
        "items.csv",
        file.map_err(OfficeError::unavailable)?,
    ))
}

/// Writes the columns that the importer reads. Stock is left out, because importing it again would be a count.
fn write_csv<'a>(
    records: &dyn catalog::Reference,
    items: impl Iterator<Item = &'a Item>,
    costs: Option<&SiteStock>,
) -> csv::Result<Vec<u8>> {
    let mut out = csv::Writer::from_writer(Vec::from("\u{feff}"));
    for (index, item) in items.enumerate() {
        let numbered = records.with_numbers(item.clone());
        let mut cells = vec![("item_id", numbered.id.0.clone())];
        cells.extend(numbered.import_cells());
        // An empty cell would let another store's category decide.
        if let Some((_, tax)) = cells.iter_mut().find(|(name, _)| *name == "tax") {
            tax.clone_from(&item.tax.0);
        }
        if let Some(costs) = costs {
            cells.push((
                "cost",
                costs
                    .of(&item.id)
                    .cost
                    .map(|it| it.to_string())
                    .unwrap_or_default(),
            ));
        }
        if index == 0 {
            out.write_record(cells.iter().map(|(name, _)| name))?;
        }
        out.write_record(cells.iter().map(|(name, text)| protect(name, text)))?;
    }
    Ok(out.into_inner().map_err(csv::IntoInnerError::into_error)?)
}

/// Keeps a spreadsheet from reading a cell as a formula, or a code as a number or date.
fn protect(column: &str, text: &str) -> String {
    let is_code = ["item_id", "gtin", "linked", "variant_group"].contains(&column);
    let is_numeric = text.bytes().all(|it| it.is_ascii_digit() || it == b'-');
    if is_code && is_numeric && (text.starts_with('0') || text.contains('-') || text.len() > 11) {
        return format!("'{text}");
    }
    reports::accounting::escape_formula(text)
}

#[cfg(test)]
mod tests {
    use catalog::{Import, Record};

    use super::*;
    use crate::SiteRecords;

    #[test]
    fn an_export_imports_back_unchanged() {
        let awkward = "item_id,description,department,price,codes,min_stock,cost\n\
            -a,\"=SUM(1), \"\"big\"\"\",Café,0.0350,i:012345678901;96385074;4999,2.5,1.2340\n";
        let files = [
            include_str!("../../../../../tools/harness/sample/taxes.csv"),
            include_str!("../../../../../tools/harness/sample/items.csv"),
            awkward,
        ];
        let mut known = SiteRecords::default();
        let mut stock = SiteStock::default();
        let currency = known.settings.currency;
        let read = |file: &'static str| {
            Import::new(file.as_bytes(), None, currency, Box::new(str::to_owned))
        };
        for record in files.into_iter().flat_map(read) {
            match record.unwrap() {
                Record::Item(it) => drop(known.items.insert(it.id.clone(), it.into())),
                Record::Tax(it) => drop(known.taxes.insert(it.id.clone(), it)),
                Record::Department(it) => drop(known.departments.insert(it.id.clone(), it)),
                Record::Stock { item, cost, .. } => {
                    stock.items.entry(item).or_default().cost = cost
                }
                other => panic!("{other:?}"),
            }
        }
        let file = write_csv(&known, known.items.values().map(|it| &**it), Some(&stock)).unwrap();
        assert!(String::from_utf8_lossy(&file).contains("'=SUM"));

        let mut plan = catalog::ImportPlan::default();
        let import = Import::new(&file[..], None, currency, Box::new(str::to_owned));
        import
            .with_taxes(known.taxes.values().cloned().collect())
            .read_into(&mut plan, &known, usize::MAX);
        assert_eq!(plan.report.problems, []);
        for write in plan.writes.into_values().flatten() {
            match write.apply(
                known
                    .items
                    .get(&write.key().1.as_str().into())
                    .map(|it| Record::Item(Item::clone(it)))
                    .as_ref(),
            ) {
                Some(Record::Item(new)) => assert_eq!(new, *known.items[&new.id]),
                Some(Record::Stock {
                    item,
                    milli: None,
                    cost,
                }) => assert_eq!(cost, stock.of(&item).cost),
                other => panic!("{other:?}"),
            }
        }
        assert_eq!(plan.report.summary.unchanged, known.items.len() as u64);
    }
}
