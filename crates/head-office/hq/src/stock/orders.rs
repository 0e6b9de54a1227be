//! Purchase orders: those that head office places for a store, and those that stores report.
//!
//! An order belongs to its store once that has received it. Head office then only keeps the store's latest copy.

use admin::{Access, Actor};
use catalog::{ItemId, Supplier};
use ledger::StoreId;
use model::{OrderStage, PurchaseOrder, PurchaseOrderLine, RecentDemand};
use money::{Currency, Quantity, Unit, UnitCost};
use schemars::JsonSchema;
use serde::{Deserialize, Serialize};
use wire::{HQ_STOCK_ORDERS_MAX, HqTopic};

use super::ITEM_BYTES_MAX;
use crate::access::require_access;
use crate::sql::{Cbor, Tx, params};
use crate::{HeadOffice, HqError, Paged, Result, bail};

const NUMBER_BYTES_MAX: usize = 40;

/// An order that head office places for one store.
#[derive(Clone, Debug, Serialize, Deserialize, JsonSchema)]
#[serde(deny_unknown_fields)]
pub struct PurchaseOrderRequest {
    /// Up to 40 letters, digits, hyphens and underscores. Sending the same order again under its number changes nothing.
    pub number: String,
    pub supplier: String,
    /// From 1 to 1,000 items.
    pub lines: Vec<RequestedOrderLine>,
}

#[derive(Clone, Debug, Serialize, Deserialize, JsonSchema)]
#[serde(deny_unknown_fields)]
pub struct RequestedOrderLine {
    /// The item's id, number or barcode in that store.
    pub item: String,
    /// The number of units, such as `24` or `2.5`.
    pub quantity: String,
    /// The cost of one unit in the store's currency, such as `1.25`. The default is the store's last cost.
    #[serde(default)]
    pub cost: Option<String>,
}

impl PurchaseOrderRequest {
    fn to_order(&self, currency: Currency, now_ms: u64) -> Result<PurchaseOrder> {
        let is_plain = |byte: u8| byte.is_ascii_alphanumeric() || matches!(byte, b'-' | b'_');
        if !(1..=NUMBER_BYTES_MAX).contains(&self.number.len())
            || !self.number.bytes().all(is_plain)
        {
            bail!(
                Invalid,
                "the number must have 1 to {NUMBER_BYTES_MAX} letters, digits, hyphens or underscores"
            );
        }
        let supplier = self.supplier.trim();
        if !(1..=Supplier::NAME_CHARS_MAX).contains(&supplier.chars().count())
            || supplier.contains(char::is_control)
        {
            bail!(
                Invalid,
                "the supplier must be a name of up to {} characters",
                Supplier::NAME_CHARS_MAX
            );
        }
        if !(1..=PurchaseOrder::LINES_MAX).contains(&self.lines.len()) {
            bail!(
                Invalid,
                "an order must have 1 to {} lines",
                PurchaseOrder::LINES_MAX
            );
        }

        let mut lines = Vec::new();
        for (number, line) in (1..).zip(&self.lines) {
            let item = line.item.trim();
            if !(1..=ITEM_BYTES_MAX).contains(&item.len()) || item.contains(char::is_control) {
                bail!(
                    Invalid,
                    "line {number} needs an item's id, number or barcode"
                );
            }
            let Ok(quantity) = Quantity::parse(&line.quantity, Unit::Kilogram) else {
                bail!(
                    Invalid,
                    "line {number} needs a quantity above zero, such as 24"
                );
            };
            let cost = line
                .cost
                .as_ref()
                .map(|text| UnitCost::parse(text, currency));
            if cost == Some(None) {
                bail!(Invalid, "line {number} needs a cost such as 1.25, or none");
            }

            lines.push(PurchaseOrderLine {
                ordered_milli: quantity.milli(),
                cost: cost.flatten(),
                ..PurchaseOrderLine::new(item.into())
            });
        }

        Ok(PurchaseOrder {
            id: format!("hq-{}", self.number),
            number: self.number.clone(),
            supplier: supplier.to_owned(),
            at_ms: now_ms,
            stage: OrderStage::Placed,
            lines,
        })
    }
}

/// Returns the orders that a store has yet to confirm.
pub(super) fn news(tx: &Tx<'_>, store: StoreId) -> Result<Vec<PurchaseOrder>> {
    let sql =
        "SELECT document FROM purchase_order WHERE store = $1 AND is_news = 1 ORDER BY id LIMIT $2";
    tx.decode(sql, params![store, HQ_STOCK_ORDERS_MAX])
}

pub(super) fn save_reported(tx: &Tx<'_>, store: StoreId, orders: &[PurchaseOrder]) -> Result<()> {
    let sql = "INSERT INTO purchase_order (store, id, at_ms, is_news, request, document) VALUES ($1, $2, $3, 0, '', $4)
               ON CONFLICT (store, id) DO UPDATE SET at_ms = $3, is_news = 0, document = $4";
    let usable = orders
        .iter()
        .filter(|it| it.id.len() <= ITEM_BYTES_MAX && !it.id.contains('\0'));
    let rows = usable.map(|it| params![store, it.id, it.at_ms.min(i64::MAX as u64), Cbor(it)]);
    tx.run_each(sql, rows)
}

impl HeadOffice {
    /// Places an order for a store, which receives it with its next contact. The caller checks the actor's region.
    pub async fn place_purchase_order(
        &self,
        store: StoreId,
        request: PurchaseOrderRequest,
        actor: &Actor,
        now_ms: u64,
    ) -> Result<PurchaseOrder> {
        require_access(actor, Access::ORDERING)?;
        let digest = blake3::hash(
            &wire::encode(&request).map_err(|error| HqError::Invalid(error.to_string()))?,
        )
        .to_string();

        let actor = actor.name.clone();
        self.write(move |tx| {
            let sql = "SELECT currency FROM store WHERE store = $1 AND revoked_ms = 0 FOR UPDATE";
            let currency: String = tx.fetch_opt(sql, params![store])?.ok_or(HqError::UnknownStore(store))?;
            let Ok(currency) = currency.parse() else {
                bail!(Conflict, "the store has not reported its currency yet: try again once it has connected");
            };
            let order = request.to_order(currency, now_ms)?;

            let sql = "SELECT request, document FROM purchase_order WHERE store = $1 AND id = $2";
            if let Some((earlier, Cbor(known))) = tx.fetch_opt::<(String, Cbor<PurchaseOrder>)>(sql, params![store, order.id])? {
                if earlier != digest {
                    bail!(Conflict, "the store has another order {}: use a new number", order.number);
                }
                return Ok(known);
            }

            let sql = "INSERT INTO purchase_order (store, id, at_ms, is_news, request, document) VALUES ($1, $2, $3, 1, $4, $5)";
            tx.execute(sql, params![store, order.id, now_ms, digest, Cbor(&order)])?;
            tx.signal(store, HqTopic::Stock)?;
            tx.audit(&actor, "order", &format!("{} from {} for {store}", order.number, order.supplier), now_ms)?;
            Ok(order)
        })
        .await
    }

    /// Returns a page of a store's orders, ordered by id.
    pub async fn purchase_orders(
        &self,
        store: StoreId,
        after: String,
        limit: usize,
    ) -> Result<Paged<PurchaseOrder>> {
        let sql =
            "SELECT document FROM purchase_order WHERE store = $1 AND id > $2 ORDER BY id LIMIT $3";
        let rows = self
            .read(move |tx| tx.decode::<PurchaseOrder>(sql, params![store, after, limit + 1]))
            .await?;
        Ok(Paged::from_rows(rows, limit, |last| last.id.clone()))
    }

    /// Returns up to `limit` of a store's orders, newest first.
    pub async fn latest_purchase_orders(
        &self,
        store: StoreId,
        limit: usize,
    ) -> Result<Vec<PurchaseOrder>> {
        let sql =
            "SELECT document FROM purchase_order WHERE store = $1 ORDER BY at_ms DESC, id LIMIT $2";
        self.read(move |tx| tx.decode(sql, params![store, limit]))
            .await
    }

    /// Returns the recent sales of a store's items, as it last reported them.
    pub async fn recent_demand(&self, store: StoreId) -> Result<Vec<(ItemId, RecentDemand)>> {
        let sql = "SELECT item, sold_milli, days_in_stock FROM stock_level WHERE store = $1 AND sold_milli > 0";
        let read = |(item, sold_milli, days_in_stock)| {
            (
                ItemId(item),
                RecentDemand {
                    sold_milli,
                    days_in_stock,
                },
            )
        };
        self.read(move |tx| tx.query(sql, params![store], read))
            .await
    }
}
