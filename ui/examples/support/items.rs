//! The fake lane's catalog queries and changes.

use admin::{Actor, AdminCommand, AdminRequest, Decision};
use api::{
    AdminReply, CategoryPage, DepartmentTiles, ItemDetails, Query, QueryReply, SavedRecords,
    TileCatalog,
};
use catalog::{Category, Record, Reference};
use itertools::Itertools;
use model::{Refusal, UnknownBarcode};

use super::{FakeLaneState, NOW, item, usd};

/// A barcode that was sold as a custom amount.
pub const UNKNOWN_BARCODE: &str = "4006381333931";

impl FakeLaneState {
    /// Changes an item so that the lane refuses to move its stock.
    pub fn turn_into_fee(&mut self, id: &str) {
        for item in self.store.items.iter_mut().filter(|item| item.id.0 == id) {
            item.selling.fee = true;
        }
    }

    pub fn add_special_item(&mut self, id: &'static str, edit: fn(&mut catalog::SellingOptions)) {
        let mut special = item(&(id, "", "grocery", "25.00"));
        special.description = format!("Special {id}");
        edit(&mut special.selling);
        self.store.items.push(special);
    }

    /// Gives the store more departments and tiles than fit on any screen.
    pub fn add_many_tiles(&mut self) {
        for (number, department) in (0..40).zip(
            ["cheese", "dairy", "drinks", "grocery", "sweets"]
                .iter()
                .cycle(),
        ) {
            let mut more = item(&("4053", "", department, "1.00"));
            more.id.0 = format!("7{number:03}");
            more.description = format!("Special {number}");
            more.codes.clear();
            self.store.items.push(more.clone());
            more.id.0 = format!("8{number:03}");
            more.department = "produce".into();
            more.description = format!("Seasonal fruit {number}");
            self.store.items.push(more);
        }
        self.store.edits += 1;
    }

    pub(super) fn run_item_query(&mut self, query: Query) -> Result<QueryReply, Refusal> {
        Ok(match query {
            Query::Items { text } => QueryReply::Items(self.search(&text, false)),
            Query::Products { text } => {
                let found = self.find(&text, false);
                let found = api::group_variants(&found, &text, &|item| self.to_match(item));
                QueryReply::Products(found)
            }
            Query::Variants { product } => {
                let items = self.items(self.index().variants_of(&product));
                QueryReply::Variants(api::VariantGrid::new(&items, &|_| Some(2000), &|it| {
                    self.to_match(it)
                }))
            }
            Query::OtherStock { codes } => QueryReply::OtherStock(vec![Some(5000); codes.len()]),
            Query::MatchLines { code, lines } => {
                QueryReply::MatchLines(sale::match_lines(&code, &lines, &self.context()))
            }
            Query::Photo { .. } => QueryReply::Photo(Some(photo())),
            Query::Browse { category, start } => QueryReply::Browse(self.browse(&category, start)),
            Query::CatalogItems { text } => QueryReply::CatalogItems(self.search(&text, true)),
            Query::Item { code } => self.item_details(&code)?,
            Query::UnknownCodes => {
                let sold = self
                    .item_details(UNKNOWN_BARCODE)
                    .err()
                    .map(|_| UnknownBarcode {
                        code: UNKNOWN_BARCODE.to_owned(),
                        sales: 3,
                        at: NOW,
                        price: usd("4.50"),
                        department: "grocery".into(),
                        tax: "food".into(),
                    });
                QueryReply::UnknownCodes(Vec::from_iter(sold))
            }
            Query::Tiles => QueryReply::Tiles(self.tiles()),
            other => self.run_staff_query(other)?,
        })
    }

    fn item_details(&self, code: &str) -> Result<QueryReply, Refusal> {
        let (item, quantity, lot) = sale::look_up_item(code, &self.context())?;
        Ok(QueryReply::Item(Box::new(ItemDetails {
            item,
            stock_milli: Some(24_000),
            quantity,
            lot,
        })))
    }

    /// Decides on a change with the real rules, and stores its records.
    pub(super) fn administer(&mut self, request: AdminRequest) -> AdminReply {
        let present = self
            .register
            .manager
            .as_deref()
            .or(self.register.cashier.as_ref());
        let employee = present.and_then(|one| self.store.employee(&one.employee));
        let actor = Actor::employee(
            &employee.expect("someone is signed in"),
            &self.store.settings,
        );
        if let AdminCommand::SaveEmployee(edit) = &request.command {
            self.store.new_pin = edit.pin.clone();
        }

        let change = match admin::decide(&actor, request, &self.store) {
            Decision::Change(change) => change,
            Decision::Question(questions) => return AdminReply::Question(questions),
            Decision::Refusal(refusal) => return AdminReply::Refusal(refusal),
        };

        let store = &mut self.store;
        store.edits += 1;
        let version = store.version();
        let mut saved = SavedRecords {
            version,
            item: None,
            employee: None,
            skipped: change.skipped,
        };
        for record in change.records {
            match record {
                Record::Item(item) => {
                    let old = store.item(&item.id);
                    store
                        .old_prices
                        .extend(old.map(|old| (version, old.id, old.price)));
                    store.items.retain(|other| other.id != item.id);
                    store.items.push(item.clone());
                    saved.item = Some(item);
                }
                Record::Employee(employee) => {
                    let all = &mut store.staff.employees;
                    all.retain(|other| other.id != employee.id);
                    all.push(employee.clone());
                    all.sort_by_key(|one| one.name.clone());
                    saved.employee = Some(employee.into());
                }
                _ => {}
            }
        }
        self.apply(&[]);
        AdminReply::Saved(Box::new(saved))
    }

    /// Adds a product without barcodes, in each of two colors and these sizes.
    pub fn add_cardigan(&mut self, sizes: &[&str]) {
        let all = itertools::iproduct!(["Navy", "Heather Gray"], sizes);
        for (position, (color, &size)) in (0..).zip(all) {
            let variant = catalog::Variant {
                product: "cardigan".into(),
                name: "Merino Wool Shawl Collar Cardigan".to_owned(),
                options: Vec::from([color, size].map(|value| (String::new(), value.to_owned()))),
                position,
            };
            let id = format!("C{position}");
            let mut item = testkit::journals::item(&id, 8900, &[&format!("i:{id}")]);
            item.tax = self.store.items[0].tax.clone();
            item.department = "produce".into();
            item.description = variant.description();
            item.selling.variant = Some(Box::new(variant));
            self.store.items.insert(0, item);
        }
        self.store.edits += 1;
    }

    fn browse(&self, category: &Category, start: usize) -> CategoryPage {
        let index = self.index();
        let products = index.products_in(category).sorted().collect_vec();
        let ids = products
            .iter()
            .skip(start)
            .take(TileCatalog::TILES_MAX)
            .map(|(_, id)| (*id).clone());
        CategoryPage {
            categories: index.subcategories(category),
            products: api::group_variants(&self.items(&ids.collect_vec()), "", &|item| {
                self.to_match(item)
            }),
            total: products.len(),
        }
    }

    fn tiles(&self) -> TileCatalog {
        let index = self.index();
        let tiles_of = |page: &catalog::DepartmentId| {
            let items = self.store.department_items(page);
            let items = self.items(&TileCatalog::default_tiles(items.iter()));
            api::group_variants(&items, "", &|item| self.to_match(item))
        };
        let firsts = self.store.items.iter().map(|item| (&item.department, item));
        let departments = std::collections::BTreeMap::from_iter(firsts)
            .into_iter()
            .map(|(id, item)| DepartmentTiles {
                id: id.clone(),
                name: self
                    .store
                    .department(id)
                    .map(|one| one.name)
                    .unwrap_or_default(),
                tax: Some(item.tax.clone()),
                age_min: item.age_min,
                tiles: tiles_of(id),
                categories: index.subcategories(&Category::new(id, None)),
                products: index.products_in(&Category::new(id, None)).count(),
            });
        let mut goods = api::StoreGoods::default();
        self.store.items.iter().for_each(|item| goods.add(item));
        TileCatalog {
            goods,
            favorites: Vec::new(),
            departments: departments.collect(),
            default_tax: Some("standard".into()),
        }
    }
}

/// The photo of every product with variants.
pub fn photo() -> catalog::PhotoFile {
    catalog::PhotoFile::new(include_bytes!("cardigan.jpg").to_vec()).expect("a small JPEG file")
}

/// A shipment of twelve cartons of milk from another store.
pub fn incoming_transfer() -> model::StockTransfer {
    let store = |byte, name: &str| model::ChainStore {
        store: model::StoreId([byte; 16]),
        name: name.to_owned(),
    };
    let lines = vec![model::StockTransferLine {
        item: "10002".into(),
        lot: None,
        quantity: money::Quantity::each(12),
        cost: None,
        age_min: None,
        barcodes: Vec::new(),
        description: None,
    }];
    model::StockTransfer {
        shipped: Some(model::StockTransferStep { at_ms: 0, lines }),
        ..model::StockTransfer::new(
            "T-K7QF-1-0007".to_owned(),
            store(8, "Harbor Road"),
            store(9, "Here"),
        )
    }
}
