//! Errands that involve no sale.

use catalog::{ItemCode, Record};
use lane::Lane;
use ledger::{Edit, Entry, EntryBody, ExceptionKind, Fact, Head, Hlc, Proposal, StoreId};
use model::{ChainStore, Pin, Refusal, StockTransfer, StockTransferLine, StockTransferStep};
use money::Quantity;
use serde_json::json;

use super::{SimCashier, approved, bare, command};
use crate::bad_records::BadRecord;
use crate::checks::Check;
use crate::commands::{CASH, scan_quantity};
use crate::fixtures::{self, CASHIER_IDS, MANAGER_ID, PIN, SHIPPED_ITEM};
use crate::timeline::describe_outcome;

/// The exceptions that a manager can settle without first checking a card terminal or a count.
const SETTLED_KINDS: &[ExceptionKind] = &[
    ExceptionKind::CodeMoved,
    ExceptionKind::CouponUsedTwice,
    ExceptionKind::CreditOverspent,
    ExceptionKind::CustomerConflict,
    ExceptionKind::LateReceipts,
    ExceptionKind::ClosedTwice,
    ExceptionKind::OfferOverLimit,
    ExceptionKind::PinRecovered,
    ExceptionKind::ReservationsStranded,
    ExceptionKind::ResumedTwice,
    ExceptionKind::ReturnedTwice,
    ExceptionKind::TransferDiffers,
    ExceptionKind::VoucherUsedTwice,
    ExceptionKind::WrongPins,
];

impl SimCashier {
    pub(super) async fn settle_exception(&mut self) {
        let Some(process) = self.slot.process() else {
            return;
        };
        let mut open = process.exceptions().unwrap_or_default();
        open.retain(|it| it.settled.is_none() && SETTLED_KINDS.contains(&it.kind));
        let Some(raised) = self.rng.take_one(open) else {
            return;
        };

        let number = raised.number;
        if let (ExceptionKind::ReservationsStranded, Some(lane)) = (raised.kind, raised.lane) {
            self.store.confirm_off(&process, [lane]);
            self.slot
                .record_event("writes off an absent lane's reservations");
        }

        // This fails if another lane settles the same exception first.
        let settle = async move |lane: Lane| {
            lane.decisions
                .settle_exception(MANAGER_ID.to_owned(), number, "checked", false)
                .await
                .is_ok()
        };
        if process.run_in_process(settle).await == Some(true) {
            self.slot
                .record_event(format!("settles exception {number}"));
        }
    }

    pub(super) async fn lock_and_call_manager(&mut self) {
        self.expect_all(vec![
            bare("lock"),
            command(
                "begin-manager-access",
                json!({ "employee": MANAGER_ID, "pin": PIN }),
            ),
            approved("assign-drawer", json!({ "employee": CASHIER_IDS[0] })),
            bare("end-manager-access"),
        ])
        .await;
    }

    /// Rings up a sale in training mode. The final checks fail if it counts anywhere.
    pub(super) async fn train(&mut self) {
        // Every session starts at the same receipt number, so vary the sale to tell their printouts apart.
        let quantity = model::format_milli(100 + self.commands as i64);
        self.expect_all(vec![
            approved("begin-training", json!({})),
            scan_quantity("BANANAS", quantity),
            CASH,
            approved("end-training", json!({})),
        ])
        .await;
    }

    pub(super) async fn guess_pins(&mut self) {
        self.provoke(ExceptionKind::WrongPins);
        let guess = command(
            "begin-manager-access",
            json!({ "employee": "999", "pin": PIN }),
        );
        let is_wrong = |it: &Refusal| {
            matches!(
                it,
                Refusal::WrongPin | Refusal::NotReady | Refusal::TooManyWrongPins { .. }
            )
        };
        if self.try_unless(guess, is_wrong).await {
            self.report_violation(Check::Expected, "an unknown employee got access");
        }
    }

    pub(super) async fn recover_pin(&mut self) {
        let Some(process) = self.slot.process() else {
            return;
        };
        self.provoke(ExceptionKind::PinRecovered);
        // This fails at a lane that has not received the key yet.
        let recover = async |lane: Lane| {
            let query = api::request::RecoverPin {
                key: lane.backups.reveal_recovery_key(MANAGER_ID).await?,
                employee: MANAGER_ID.into(),
                pin: Pin(PIN.to_owned()),
            };
            lane.ask(lane::Origin::Window, query).await
        };
        let result = process.run_in_process(recover).await;
        let result = result.map(|result| result.map_err(|problem| problem.message().to_owned()));
        let outcome = describe_outcome(result.as_ref());
        self.slot.record_event(format!("recovers a PIN: {outcome}"));
    }

    /// Enters the time that the lane shows, without its seconds.
    pub(super) async fn confirm_date(&mut self) {
        let Some(now) = self.slot.process().map(|it| it.view().now) else {
            return;
        };
        let fields = json!({ "day": now.business_day(), "time": now.format_time() });
        self.expect_ok(approved("confirm-date", fields)).await;
    }

    pub(super) async fn maintain_customers(&mut self) {
        self.provoke(ExceptionKind::CustomerConflict);
        let [one, other] = [(); 2].map(|()| format!("80{}", self.rng.between(1, 4)));
        let fields = json!({ "name": format!("Guest {} of {}", self.commands, self.slot.name) });
        let create = json!({ "customer": one, "fields": { "name": format!("Guest {one}") } });
        let change = match self.rng.between(1, 4) {
            1 => approved(
                "merge-customers",
                json!({ "from": one, "into": other, "reason": "same" }),
            ),
            2 => approved(
                "erase-customer",
                json!({ "customer": one, "reason": "asked to" }),
            ),
            _ => command(
                "edit-customer",
                json!({ "customer": one, "fields": fields }),
            ),
        };
        self.try_unless(command("create-customer", create), |it| {
            matches!(
                it,
                Refusal::CustomerExists { .. } | Refusal::CustomerNumberRetired { .. }
            )
        })
        .await;
        self.try_unless(change, |it| {
            matches!(
                it,
                Refusal::UnknownCustomer { .. }
                    | Refusal::CustomersNotSynced
                    | Refusal::SameCustomer { .. }
            )
        })
        .await;
    }

    pub(super) async fn close_store(&mut self) {
        for slot in self.store.slots() {
            self.store.openings.record_day_closed(&slot);
        }
        self.store.liveness.record_day_closed();

        self.provoke(ExceptionKind::LateReceipts);
        self.provoke(ExceptionKind::ClosedTwice);
        let close = approved("close-store", json!({}));
        self.try_unless(close, |it| matches!(it, Refusal::StoreClosed { .. }))
            .await;
    }

    pub(super) async fn receive_shipment(&mut self) {
        self.provoke(ExceptionKind::TransferDiffers);
        let party = |store, name: &str| ChainStore {
            store,
            name: name.to_owned(),
        };
        let from = party(StoreId([7; 16]), "Depot");
        let to = party(self.store.id, "Store");
        let number = format!("T-{}-1-000{}", from.store.mark(), self.rng.between(1, 4));
        let mut transfer = StockTransfer::new(number, from, to);
        transfer.shipped = Some(StockTransferStep {
            at_ms: crate::clock::start_unix_ms(),
            lines: vec![StockTransferLine {
                item: SHIPPED_ITEM.into(),
                lot: None,
                quantity: Quantity::each(5),
                cost: None,
                age_min: None,
                barcodes: Vec::new(),
                description: None,
            }],
        });
        // The depot also tells head office of this shipment, and of one that is still on its way.
        self.provoke(ExceptionKind::TransferWaiting);
        let next = StockTransfer {
            number: format!("{}0", transfer.number),
            ..transfer.clone()
        };
        self.store
            .office
            .report_transfers(transfer.from.store, vec![transfer.clone(), next]);
        let action = model::StockTransferAction::ReceiveNote {
            codes: transfer.note_codes(),
        };
        let lines = json!([{ "code": SHIPPED_ITEM, "quantity": "4" }]);
        let receive = approved("transfer", json!({ "action": action, "lines": lines }));
        self.try_unless(receive, |it| matches!(it, Refusal::TransferDone { .. }))
            .await;
        let operation = model::StockOperation::Adjust {
            reason: "broken".to_owned(),
        };
        let fields = json!({ "code": SHIPPED_ITEM, "quantity": "-1", "operation": operation, "confirm": true });
        self.expect_ok(approved("stock", fields)).await;
    }

    pub(super) async fn add_item(&mut self) {
        let Some(process) = self.slot.process() else {
            return;
        };
        self.provoke(ExceptionKind::CodeMoved);
        let mut item = fixtures::item(&format!("NEW{}", self.slot.number()), 100, "none");
        item.codes.push(ItemCode::Plu(4011));
        process
            .edit(Edit::new("manager", vec![Record::Item(item)]))
            .await;
    }

    pub(super) async fn journal_bad_record(&mut self) {
        let Some(process) = self.slot.process() else {
            return;
        };
        let record = *self.rng.pick(<BadRecord as strum::VariantArray>::VARIANTS);
        let now = process.view().now;
        let facts = record.facts(
            process.lane.store.identity().number,
            now,
            fixtures::currency(),
        );
        let append = async move |lane: Lane| lane.store.append_unchecked(facts).await;
        let result = process.run_in_process(append).await;
        let outcome = describe_outcome(result.as_ref());
        let message = format!("journals an {record} record: {outcome}");
        self.slot.record_event(message);
    }

    /// Offers an entry that is not in this lane's journal. The final checks fail if the store applies it.
    pub(super) async fn offer_forgery(&mut self) {
        let Some(process) = self.slot.process() else {
            return;
        };
        let store = self.store.id;
        let lane = process.lane_id();
        let head = process.lane.store.journal().head(lane);
        let is_signed = self.rng.chance_permille(500);
        let mut entries = vec![Entry::from_body(&EntryBody {
            v: ledger::CLUSTER_VERSION,
            store,
            lane,
            seq: head.next_seq,
            prev: if is_signed { Head::default() } else { head }.hash,
            hlc: Hlc::default(),
            fact: Fact::LaneClosed,
        })];
        if is_signed {
            ledger::sign_entries(store, lane, &self.slot.key(), &mut entries);
            self.provoke(ExceptionKind::BrokenChain);
        } else {
            self.provoke(ExceptionKind::Forged);
        }
        process
            .wait_committed(head.next_seq - 1, crate::cashier::POLL_INTERVAL)
            .await;
        // The store may have no quorum.
        drop(process.propose(Proposal::Ingest { entries }).await);
    }
}
