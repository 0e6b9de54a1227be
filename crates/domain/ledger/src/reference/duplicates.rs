//! Reconciles the items that a store has created with those of its chain.
//!
//! Two items with one barcode, or with one number and name, are the same goods, and the store's is merged into the
//! chain's: it is archived, and its codes, offers and stock pass on. Any other number or code that both have keeps its
//! meaning in the store. Another store's item is matched once, by head office, when it is shipped.
//!
//! Invariant: a publication never changes what a number, or a code of the store's own item, sells. Only a merge does
//! that, and it is one change set.

use std::collections::{BTreeMap, BTreeSet};

use catalog::{
    Item, ItemCode, ItemId, ItemPhoto, Recall, Record, RecordId, RecordWrite, Reference, Relink,
    Settings, ShelfLabel, TaxCategory,
};
use i18n::{Note, exception};
use itertools::Itertools;
use model::BusinessDay;

use super::merge::Claims;
use super::slots::RecordHistory;
use crate::log::apply::Rules;
use crate::state::store::decode;
use crate::{ChangeSource, Edit, RecordChange, Result, Rows, StoreView, Table};

/// Starts the key of each barcode or PLU code that several items claim.
pub(super) const SHARED_CODE_PREFIX: &[u8] = b"shared-code/";

/// Starts the key of each number under which several items are the same goods.
const COPY_PREFIX: &[u8] = b"copied-item/";

/// An item of the store's own that an item of the chain meets.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum Counterpart {
    /// The same goods, which will be merged into the chain's item.
    Duplicate(Item),
    /// Other goods with the same number or code, which keeps selling them.
    Namesake { own: Item, code: String },
}

/// An item of the store's own, and the chain's item that replaces it.
struct Duplicate {
    own: Item,
    chains: Item,
    /// The chain's other items that have one of its barcodes, such as flavors that the store has sold as one item.
    others: Vec<Item>,
}

impl Duplicate {
    fn matches(&self) -> impl Iterator<Item = &Item> {
        self.others.iter().chain([&self.chains])
    }
}

/// Makes the sales bans and other rules that name an item cover every item that takes one of its barcodes.
fn extend_rules(settings: &mut Settings, duplicates: &BTreeMap<ItemId, Duplicate>) {
    for goods in settings.item_filters_mut() {
        let named = goods.items.iter().filter_map(|id| duplicates.get(id));
        let others = Vec::from_iter(named.flat_map(|it| &it.others).map(|it| it.id.clone()));
        goods.items.extend(others);
    }
}

/// Of two items that are the same goods, the lesser is merged into the greater.
#[derive(PartialEq, Eq, PartialOrd, Ord)]
enum Precedence {
    /// Another store's item that came with a transfer, or one that head office has withdrawn.
    Stray,
    Own,
    Chain,
}

impl Counterpart {
    /// Says what becomes of this item and the chain's.
    pub fn describe(&self, chains: &Item) -> Note {
        let theirs = &chains.description;
        match self {
            Counterpart::Duplicate(own) => exception::ItemMerged {
                ours: &own.description,
                theirs,
                our_price: own.exact_price().to_string(),
                their_price: chains.exact_price().to_string(),
            }
            .note(),
            Counterpart::Namesake { own, code } => {
                // The unit may be all that keeps the two apart.
                let name = |item: &Item| {
                    let unit = item.sold_by.symbol();
                    if own.sold_by == chains.sold_by || unit.is_empty() {
                        item.description.clone()
                    } else {
                        format!("{} ({unit})", item.description)
                    }
                };
                let [ours, theirs] = [own, chains].map(name);
                exception::CodeKept { code, ours, theirs }.note()
            }
        }
    }
}

impl StoreView<'_> {
    /// Returns an item that is not the chain's: a store has created it, and head office has not adopted it, or it sells
    /// on after head office has withdrawn it.
    pub(super) fn unadopted_item(&self, id: &ItemId) -> Result<Option<Item>> {
        let Some(item) = self.item(id) else {
            return Ok(None);
        };

        let history = self.record_history(&Record::Item(item.clone()))?;
        let is_published = |field| history.published_writer(field).is_some();
        let is_chains = if id.is_from_a_store() {
            is_published("description") && is_published(Record::CODES)
        } else {
            is_published("description") || item.archived
        };
        Ok((!is_chains).then_some(item))
    }

    /// Returns the ids of all items with a number, whoever created them.
    fn ids_with_number(&self, number: &str) -> Result<Vec<ItemId>> {
        let mut ids = Vec::from_iter(
            self.has_row(Table::Item, number)?
                .then(|| ItemId::from(number)),
        );
        for row in Rows::with_prefix(
            self.tables,
            Table::Item,
            ItemId::prefix_for(number).as_bytes(),
        ) {
            ids.push(ItemId::from(&*String::from_utf8_lossy(&row?.0)));
        }
        Ok(ids)
    }

    /// Keeps the part of a record's history that decides what its number sells. `new` is the record after `change`.
    pub(super) fn note_arrival(
        &self,
        history: &mut RecordHistory,
        new: &Record,
        change: &RecordChange,
        source: ChangeSource,
    ) -> Result<()> {
        let publication = match source {
            ChangeSource::Publication { number, .. } | ChangeSource::Announced { number } => {
                Some(number)
            }
            ChangeSource::Store | ChangeSource::Accepted => None,
        };

        let item = match new {
            Record::Item(item) if item.id.is_from_a_store() && !self.is_own(&item.id) => item,
            _ => {
                if let Some(number) = publication {
                    history.note_publication(number);
                }
                return Ok(());
            }
        };

        let number = match publication {
            Some(number) => number,
            None => self.applied_publications()?.last,
        };

        // The order of the items that have arrived together is settled then, or a number could change its meaning.
        if let Some(published) = &change.published
            && history.arrival().is_none_or(|arrival| arrival == number)
        {
            history.note_adoption(published.slot.origin);
        }

        let is_on_sale = !item.archived || item.replacement().is_some();
        history.note_presence(is_on_sale, number);
        Ok(())
    }

    /// Implements [`Reference::other_stores_item`]. A number stays with the item that has brought it here. It passes on
    /// only to an item that arrives while that one is another store's and off sale. The chain's item wins a tie.
    pub(crate) fn first_foreign_item(&self, number: &str) -> Result<Option<ItemId>> {
        if !self.may_have_stores_item(number) {
            return Ok(None);
        }

        let mut ids = self.ids_with_number(number)?;
        ids.retain(|id| id.number() == number && !self.is_own(id));
        if !ids.iter().any(ItemId::is_from_a_store) {
            return Ok(None);
        }

        let mut events = BTreeMap::<_, Vec<_>>::new();
        for item in ids.iter().filter_map(|id| self.item(id)) {
            let id = item.id.clone();
            let is_foreign = id.is_from_a_store();
            let history = self.record_history(&Record::Item(item))?;

            let arrival = history.arrival().or((!is_foreign).then_some(0));
            let turns = arrival.iter().chain(history.turns());
            for (turn, publication) in turns.enumerate() {
                let order = (*publication, turn, is_foreign, history.adoption());
                events.entry(order).or_default().push(id.clone());
            }
        }

        // Items that arrive together share the number. So do those that have never been on sale here.
        let mut holders = ids;
        let mut on_sale = BTreeSet::new();
        for ((_, turn, ..), moved) in events {
            if !turn.is_multiple_of(2) {
                on_sale.retain(|id| !moved.contains(id));
                continue;
            }

            if holders.iter().all(|id| !on_sale.contains(id)) {
                holders.clone_from(&moved);
            }
            on_sale.extend(moved);
        }

        let foreign = holders.iter().filter(|id| id.is_from_a_store());
        let meant = foreign.filter_map(|id| (self as &dyn Reference).current_item(id));
        Ok(meant.map(|it| it.id).all_equal_value().ok())
    }

    fn precedence(&self, id: &ItemId) -> Result<(Precedence, ItemId)> {
        let precedence = match self.unadopted_item(id)? {
            None => Precedence::Chain,
            Some(_) if self.is_own(id) => Precedence::Own,
            Some(_) => Precedence::Stray,
        };
        Ok((precedence, id.clone()))
    }

    /// Returns whether an item has a code that the store and its chain both use. Only a merge settles that.
    pub(super) fn shares_code(&self, item: &ItemId, code: &ItemCode) -> Result<bool> {
        let claims: Claims = self.row_or_default(Table::Code, code.key())?;
        let has_claim = claims.iter().any(|(_, id)| id == item);
        Ok(has_claim
            && claims
                .iter()
                .any(|(_, id)| self.is_own(id) != self.is_own(item)))
    }

    /// Returns the store's own items that are the same goods as an item from the chain, and one that merely has its
    /// number or one of its codes.
    pub fn counterparts(&self, chains: &Item) -> Result<Vec<Counterpart>> {
        if chains.archived {
            return Ok(Vec::new());
        }

        let mut met = BTreeMap::new();
        for code in &chains.codes {
            let claims: Claims = self.row_or_default(Table::Code, code.key())?;
            met.extend(claims.into_iter().map(|(_, id)| (id, code.to_printed())));
        }
        let holders = BTreeSet::from_iter(met.keys().cloned());

        let number = chains.id.number();
        let numbered = self
            .item_by_code(&ItemCode::internal(number))
            .map(|it| it.id);
        met.extend(
            numbered
                .filter(|id| self.is_own(id))
                .map(|id| (id, number.to_owned())),
        );
        for id in self.ids_with_number(number)? {
            if self
                .item(&id)
                .is_some_and(|it| it.replacement().is_none() && it.is_same_goods(chains))
            {
                met.insert(id, number.to_owned());
            }
        }
        met.remove(&chains.id);

        let rank = self.precedence(&chains.id)?;
        let mut found = Vec::new();
        let mut namesake = self
            .first_foreign_item(number)?
            .and_then(|id| self.item(&id))
            .filter(|it| it.id != chains.id && !it.archived && !it.is_same_goods(chains))
            .map(|own| Counterpart::Namesake {
                own,
                code: number.to_owned(),
            });
        for (id, code) in met {
            let are_both_own = self.is_own(&id) && self.is_own(&chains.id);
            if are_both_own || self.precedence(&id)? > rank {
                continue;
            }

            // Somebody has reviewed the chain's item. Any other is merged only if the two cannot both keep a code.
            let may_merge = rank.0 == Precedence::Chain || holders.contains(&id);
            match self.unadopted_item(&id)? {
                Some(own) if may_merge && own.is_same_goods(chains) => {
                    found.push(Counterpart::Duplicate(own))
                }
                Some(own) if self.is_own(&id) && (!own.archived || own.id.number() == code) => {
                    namesake = Some(Counterpart::Namesake { own, code })
                }
                _ => {}
            }
        }
        found.extend(namesake);
        Ok(found)
    }

    /// Says what a manager must check about another store's item: a number or a code that sells other goods here, and a tax
    /// that came with it.
    pub(super) fn describe_arrival(&self, item: &Item, new_tax: Option<TaxCategory>) -> Vec<Note> {
        let by_code = || {
            let mut ceded = item.selling.ceded_codes.iter();
            ceded.find_map(|code| Some((code.to_printed(), self.item_by_code(code)?)))
        };
        let by_number = || {
            let number = item.id.number();
            let own = self.item_by_code(&ItemCode::internal(number))?;
            (!item.has_barcode() && own.id != item.id).then(|| (number.to_owned(), own))
        };

        let namesake = by_code().or_else(by_number).map(|(code, own)| {
            exception::LabelTaken {
                code,
                ours: &own.description,
                theirs: &item.description,
            }
            .note()
        });
        let tax = new_tax.map(|tax| {
            exception::TaxArrived {
                name: &item.description,
                tax: &tax.name,
                rate: tax.rate,
            }
            .note()
        });

        namesake.into_iter().chain(tax).collect()
    }

    /// Points out a new rate of another store's tax, if this store charges it.
    pub(super) fn describe_foreign_rate(
        &self,
        old: &TaxCategory,
        new: &TaxCategory,
    ) -> Result<Option<Note>> {
        if new.id.at_home().is_none() || new.rate == old.rate {
            return Ok(None);
        }

        let note = exception::ForeignRateChanged {
            tax: &new.name,
            old: old.rate,
            new: new.rate,
        };
        let is_charged = new.own_version(&self.list_rows(Table::Tax)?).is_none();
        Ok(is_charged.then(|| note.note()))
    }

    /// Returns whether this store would charge a tax on a new item of its own in this item's category.
    pub(super) fn would_tax(&self, item: &Item) -> bool {
        let default = self.settings().defaults_of(&item.category()).tax;
        let tax = default
            .or_else(|| self.default_tax())
            .and_then(|id| self.tax(&id));
        tax.is_some_and(|it| it.rate != money::Rate::ZERO)
    }

    /// Points out that a shipment joins an item with a lower minimum age than its sender asks for.
    pub(super) fn describe_lost_age(&self, shipped: &Item) -> Option<Note> {
        let own = self.item(shipped.replacement()?)?;
        let note = exception::AgeElsewhere {
            name: &own.description,
            years: shipped.age_min?,
        };
        (own.age_min < shipped.age_min).then(|| note.note())
    }

    /// Returns the items that a change which has yet to start concerns, or names in a promotion or a rule. A merge does
    /// not pass such a change on.
    pub fn scheduled_items(&self) -> Result<BTreeSet<ItemId>> {
        let ruled = |settings: &mut Settings| {
            Vec::from_iter(settings.item_filters_mut().map(|it| it.items.clone()))
        };
        let current_rules = ruled(&mut Settings::clone(&self.settings()));

        let mut items = BTreeSet::new();
        for id in self.scheduled_change_sets()? {
            let set = self.scheduled_change_set(&id)?;
            for change in set.into_iter().flat_map(|it| it.changes) {
                match change.record {
                    Record::Item(item) => _ = items.insert(item.id),
                    promotion @ Record::Promotion(_) => items.extend(promotion.named_items()),
                    Record::Settings(mut settings) => {
                        let mut rules = ruled(&mut settings);
                        rules.retain(|it| !current_rules.contains(it));
                        items.extend(rules.into_iter().flatten());
                    }
                    _ => {}
                }
            }
        }
        Ok(items)
    }

    /// Returns each of the store's own items that waits to be merged.
    fn duplicates(&self) -> Result<BTreeMap<ItemId, Duplicate>> {
        let mut candidates = BTreeSet::new();
        for row in Rows::with_prefix(self.tables, Table::Book, SHARED_CODE_PREFIX) {
            let (key, _) = row?;
            let claims: Claims =
                self.row_or_default(Table::Code, &key[SHARED_CODE_PREFIX.len()..])?;
            candidates.extend(claims.into_iter().map(|(_, id)| id));
        }
        for row in Rows::with_prefix(self.tables, Table::Book, COPY_PREFIX) {
            candidates.extend(self.ids_with_number(&decode::<String>(&row?.1)?)?);
        }

        let mut pairs = BTreeMap::new();
        for chains in candidates.iter().filter_map(|id| self.item(id)) {
            for counterpart in self.counterparts(&chains)? {
                if let Counterpart::Duplicate(own) = counterpart
                    && own.replacement().is_none()
                {
                    let mut others = Vec::new();
                    if let Some(earlier) = pairs.remove(&own.id) {
                        let Duplicate {
                            chains,
                            others: more,
                            ..
                        } = earlier;
                        others.extend(more.into_iter().chain([chains]));
                    }

                    let chains = chains.clone();
                    pairs.insert(
                        own.id.clone(),
                        Duplicate {
                            own,
                            chains,
                            others,
                        },
                    );
                }
            }
        }
        Ok(pairs)
    }

    /// Returns the edit that merges the store's duplicates into the chain's items, except for their stock. See
    /// [`Item::replacement`].
    pub fn merge_duplicates(&self, author: &str, today: BusinessDay) -> Result<Option<Edit>> {
        let pairs = self.duplicates()?;
        if pairs.is_empty() {
            return Ok(None);
        }

        let relink = Relink {
            // An item's replacement may be merged in its turn.
            item: &|id| {
                let replacements =
                    std::iter::successors(pairs.get(id), |it| pairs.get(&it.chains.id));
                replacements.last().map_or(id, |it| &it.chains.id).clone()
            },
            product: &Clone::clone,
            department: &Clone::clone,
            customer: &Clone::clone,
        };
        let promotions = self.own_promotions()?.into_iter().map(Record::Promotion);
        let settings = Record::Settings(Settings::clone(&self.settings()));

        let mut writes = Vec::new();
        let mut add_relinked = |old: Record| {
            let mut new = old.clone();
            if let Record::Settings(settings) = &mut new {
                extend_rules(settings, &pairs);
            }
            relink.record(&mut new);

            // A kit of two items that turn out to be one keeps its parts, which lead to their replacement.
            if new != old && new.validate().is_ok() {
                writes.push(RecordWrite::select(&new, old.changed_fields(&new)));
            }
        };
        promotions.chain([settings]).for_each(&mut add_relinked);

        let mut merged_into = BTreeSet::new();
        for row in Rows::new(self.tables, Table::Item) {
            let item: Item = decode(&row?.1)?;
            if self.is_own(&item.id) && item.replacement().is_some() {
                let current = (self as &dyn Reference).current_item(&item.id);
                merged_into.extend(current.map(|it| it.id));
            }
            add_relinked(Record::Item(item));
        }

        let mut by_target = BTreeMap::<_, (&Item, Vec<&Item>)>::new();
        for duplicate in pairs.values().sorted_by_key(|it| !it.own.archived) {
            writes.extend(self.merge_item(duplicate)?);

            for chains in duplicate.matches() {
                let (_, merged) = by_target.entry(&chains.id).or_insert((chains, Vec::new()));
                merged.push(&duplicate.own);
            }
        }

        let stands_for_own = |id: &ItemId| self.is_own(id) || merged_into.contains(id);
        let mut published = Vec::new();
        for (chains, merged) in by_target.into_values() {
            writes.extend(
                self.inherited_label(chains, &merged, today)?
                    .map(|it| Record::Label(it).into()),
            );
            if self.unadopted_item(&chains.id)?.is_none() {
                published.extend(self.kept_values(chains, &merged, &stands_for_own, &relink)?);
            }
        }
        Ok(Some(Edit {
            writes,
            published,
            ..Edit::new(author, Vec::new())
        }))
    }

    /// Returns the lowest of the labels that are still on the shelves of merged items, unless their replacement's is lower.
    fn inherited_label(
        &self,
        chains: &Item,
        merged: &[&Item],
        today: BusinessDay,
    ) -> Result<Option<ShelfLabel>> {
        let settings = self.settings();
        let known = self.shelf_label(&chains.id)?;

        let mut labels = Vec::from_iter(known.clone());
        for own in merged.iter().filter(|it| !it.archived) {
            let assumed = settings.guarantees(own).then(|| ShelfLabel::regular(own));
            labels.extend(self.shelf_label(&own.id)?.or(assumed));
        }

        // Only one sale fits on a label, so it has the lowest price and the latest end.
        let today = today.to_string();
        let running = labels
            .iter()
            .filter(|it| it.sale_price_on(&today).is_some());
        let sales = running.filter_map(|it| it.in_unit_of(chains)?.sale);
        let sale = sales.reduce(|one, other| catalog::LabelSale {
            price: std::cmp::min_by_key(one.price, other.price, |it| it.minor()),
            last_day: one
                .last_day
                .zip(other.last_day)
                .map(|(one, other)| one.max(other)),
            promotions: [one.promotions, other.promotions].concat(),
        });

        let lowest = labels.into_iter().min_by_key(|label| {
            let comparable = label.in_unit_of(chains);
            comparable.map_or(i64::MAX, |it| it.price.hundredths())
        });
        let inherited = lowest.map(|label| {
            let label = match label.in_unit_of(chains) {
                Some(comparable) if comparable.sale != sale => ShelfLabel { sale, ..comparable },
                _ => label,
            };
            ShelfLabel {
                item: chains.id.clone(),
                ..label
            }
        });
        Ok(inherited.filter(|label| Some(label) != known.as_ref()))
    }

    fn merge_item(&self, duplicate: &Duplicate) -> Result<Vec<RecordWrite>> {
        use catalog::ItemValue::{Archived, Codes, MinStock, ReplacedBy};

        let Duplicate { own, chains, .. } = duplicate;

        // The remaining codes now sell the replacement.
        let is_passed_on = |code: &ItemCode| duplicate.matches().any(|it| it.codes.contains(code));
        let codes = own.codes.iter().filter(|code| !is_passed_on(code));
        let retired = vec![
            Archived(true),
            ReplacedBy(Some(chains.id.clone())),
            Codes(codes.cloned().collect()),
        ];
        let mut writes = vec![RecordWrite::Item(own.id.clone(), retired)];

        let item = chains.id.clone();
        if let (Some(level), None) = (own.selling.min_stock_milli, chains.selling.min_stock_milli) {
            writes.push(RecordWrite::Item(item.clone(), vec![MinStock(Some(level))]));
        }
        let recalls = catalog::RecallIssuer::ALL.map(|issuer| self.recall(&own.id, issuer));
        for recall in recalls.into_iter().flatten() {
            writes.extend(duplicate.matches().map(|it| {
                RecordWrite::Recall(Recall {
                    item: it.id.clone(),
                    ..recall.clone()
                })
            }));
        }

        let photo = self.photo(&own.id)?;
        if photo.digest.is_some() && self.photo(&item)?.digest.is_none() {
            writes.push(Record::Photo(ItemPhoto { item, ..photo }).into());
        }
        Ok(writes)
    }
}

impl Rules<'_> {
    /// Keeps track of the numbers that have several copies of the same goods, until those are merged. The item must
    /// have been stored.
    pub(super) fn index_copy(&mut self, item: &ItemId) -> Result<()> {
        let store = self.view();
        let ids = store.ids_with_number(item.number())?;
        if ids.len() < 2 {
            return Ok(());
        }

        let items = ids.iter().filter_map(|id| store.item(id));
        let unmerged = Vec::from_iter(items.filter(|it| it.replacement().is_none()));
        let has_copies = unmerged
            .iter()
            .array_combinations()
            .any(|[one, other]| one.is_same_goods(other));

        let key = [COPY_PREFIX, item.number().as_bytes()].concat();
        self.put_or_remove_row(Table::Book, &key, &item.number(), has_copies)
    }
}
