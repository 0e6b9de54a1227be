//! The fake lane's catalog queries. The rules for editing items are tested against a real lane.

use api::{
    DepartmentTiles, ItemChanges, ItemDetails, ItemMatch, NewItem, Query, QueryReply, TileCatalog,
    UnknownBarcode,
};
use catalog::{Item, ItemCode, Reference};
use model::Refusal;
use money::Unit;

use super::{FakeLaneState, NOW, has_barcode, item, usd};

/// A barcode that was sold as a custom amount.
pub const UNKNOWN_BARCODE: &str = "4006381333931";

impl FakeLaneState {
    /// Changes an item so that the lane refuses to move its stock.
    pub fn turn_into_fee(&mut self, id: &str) {
        for item in self.store.items.iter_mut().filter(|item| item.id.0 == id) {
            item.selling.fee = true;
        }
    }

    /// Gives the store more departments and tiles than fit on any screen.
    pub fn add_many_tiles(&mut self) {
        for (number, department) in (0..40).zip(
            ["cheese", "dairy", "drinks", "grocery", "sweets"]
                .iter()
                .cycle(),
        ) {
            let mut more = item(&("4011", "", department, "1.00", Unit::Each));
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

    pub(super) fn handle_item_query(&mut self, query: Query) -> Result<QueryReply, Refusal> {
        match query {
            Query::Items { text } => {
                let mut found = self.search(&text);
                found.retain(|item| !item.archived);
                Ok(QueryReply::Items(found))
            }
            Query::CatalogItems { text } => Ok(QueryReply::Items(self.search(&text))),
            Query::Item { code } => self.item_details(&code),
            Query::AddItem(new) => self.add_item(new),
            Query::EditItem { item, changes } => self.edit_item(&item.0, *changes),
            Query::SetTiles { page, codes } => {
                let tiles = &mut self.store.settings.tiles;
                match codes {
                    Some(codes) => {
                        tiles.insert(page, codes.into_iter().map(catalog::ItemId).collect())
                    }
                    None => tiles.remove(&page),
                };
                Ok(QueryReply::Tiles(self.tiles()))
            }
            Query::StockList { list } => Ok(QueryReply::StockList(stock_list(list))),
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
                Ok(QueryReply::UnknownCodes(Vec::from_iter(sold)))
            }
            _ => Ok(QueryReply::Tiles(self.tiles())),
        }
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

    fn add_item(&mut self, new: NewItem) -> Result<QueryReply, Refusal> {
        let code = Some(&new.code).filter(|code| !code.is_empty());
        let code = code.map(|code| sale::unused_item_code(code, false, &self.context()));
        let id = format!("9{:03}", self.store.items.len());
        self.store.items.push(Item {
            id: id.as_str().into(),
            description: new.description,
            price: usd(&new.price),
            codes: Vec::<ItemCode>::from_iter(code.transpose()?),
            ..item(&("4011", "", "household", "0.00", Unit::Each))
        });
        self.store.edits += 1;
        self.item_details(&id)
    }

    fn edit_item(&mut self, id: &str, changes: ItemChanges) -> Result<QueryReply, Refusal> {
        self.store.edits += 1;
        let version = self.store.version();
        for item in self.store.items.iter_mut().filter(|item| item.id.0 == id) {
            if let Some(price) = &changes.price {
                self.store
                    .old_prices
                    .push((version, item.id.clone(), item.price));
                item.set_price(money::UnitPrice::parse(price, item.price.currency()).unwrap());
            }
            if let Some(name) = &changes.description {
                item.description.clone_from(name);
            }
            item.archived = changes.archived.unwrap_or(item.archived);
        }
        self.item_details(id)
    }

    fn tiles(&self) -> TileCatalog {
        let all = Vec::from_iter(self.store.items.iter().zip(self.search("")));
        let tiles_of = |page: &catalog::DepartmentId| -> Vec<ItemMatch> {
            let Some(codes) = self.store.settings.tiles.get(page) else {
                let bare = all
                    .iter()
                    .filter(|(item, _)| item.department == *page && !has_barcode(&item.id.0));
                return bare.map(|(_, tile)| tile.clone()).collect();
            };
            let find = |code: &catalog::ItemId| {
                all.iter()
                    .find(|(item, tile)| item.id == *code || tile.code == code.0)
            };
            codes
                .iter()
                .filter_map(find)
                .map(|(_, tile)| tile.clone())
                .collect()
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
            });
        TileCatalog {
            favorites: tiles_of(&TileCatalog::FAVORITES.into()),
            departments: departments.collect(),
            default_tax: Some("standard".into()),
        }
    }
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

fn stock_list(kind: api::StockListKind) -> api::StockList {
    let mut list = api::StockList::default();
    if kind == api::StockListKind::Transfers {
        list.stores.push(incoming_transfer().from);
        list.incoming.push(incoming_transfer());
    } else {
        list.items.push(api::ListedStock {
            item: "10002".into(),
            description: "Milk 1 l".to_owned(),
            lot: None,
            milli: 24_000,
            min_milli: Some(30_000),
        });
    }
    list
}
