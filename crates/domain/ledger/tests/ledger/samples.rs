//! Samples of every kind of journal entry, with all fields set.

use catalog::{
    Attributes, BookVersion, CustomerField, EmployeeId, KitPart, MinimumPurchase, PartialReturns,
    Purchase, PurchaseRule, Purchases, Role, TaxPart, TaxRounding, Tier, UnitDetails, WITHHELD,
};
use itertools::chain;
use ledger::{
    AuditAction, ChangeSet, ChangeSource, Credential, CredentialHolder, Decision, Entry, EntryBody,
    EntryHash, Epoch, Fact, Hlc, PublishedFields, RecordChange, Revision, StockImport, StockNews,
    UpdateProblem,
};
use model::{
    AccountClass, CardApproval, CardCharge, CardEvent, CardOperation, CardPayment, CardRequest,
    CardResponse, CardTenderRef, CardWriteOff, Cart, CartDiscount, CartEvent, CartId, CartPhase,
    CashPlace, ClosedBooks, ClosingCount, CustomerConcern, CustomerEvent, CustomerSnapshot, Demand,
    DiscountValue, DocumentKind, DrawerCount, DrawerEvent, DrawerKey, Event, Fund,
    InheritedCardRequest, KeptPrices, KitTax, LaneCondition, LimitedResource, Line, LineDetail,
    LinePortion, LineTotal, LockReason, ModeKind, OfflineCardPayment, OpeningBalance,
    OverrideReason, PeerLink, PointsTotal, Portion, PostVoid, PresentedCoupon, PromotionTotal,
    PurchaseHistory, Receipt, RefusedScan, Reservation, ReturnBasis, ReturnFunding, ReturnOrigin,
    Returner, Risk, SaleEvent, SaleSite, SavedDocument, SessionEvent, Share, ShareId, StatusChange,
    StockEvent, StockOperation, TakeoverSource, Tally, TaxDetail, TaxPartTotal, TaxRules, TaxTotal,
    Tender, TenderKind, Terms, TrainingEvent, UnreceiptedReturn,
};
use money::{Currency, Money, Quantity, Rate, Rounding, Unit};
use promotions::PricedUnits;

use crate::common::voucher;
use crate::fixtures::{
    DAY, STORE, business_day, card_request, card_transaction, cart_id, fixed_time, lane,
    lane_started, line, line_total, receipt, return_origin, sample_certificate, usd,
};
use crate::stock::{NORTH, cost, counted, printed_label, recorded, shipment, worksheet_line};

fn cart() -> CartId {
    cart_id('a', 3)
}

fn by() -> EmployeeId {
    "102".into()
}

fn eur(minor: i64) -> Money {
    Money::from_minor(minor, Currency::EUR)
}

fn reason(text: &str) -> OverrideReason {
    OverrideReason {
        by: by(),
        reason: text.to_owned(),
    }
}

pub fn limited_resources() -> Vec<LimitedResource> {
    let text = str::to_owned;
    vec![
        LimitedResource::Offer {
            promotion: text("tv"),
            day: Some(business_day()),
            customer: Some("700".into()),
            limit: 50,
        },
        LimitedResource::Coupon(text("SAVE:17")),
        LimitedResource::Voucher("V-1".into()),
        LimitedResource::GiftCard("G-1".into()),
        LimitedResource::StoreCredit("C1-1".into()),
        LimitedResource::Points("700".into()),
        LimitedResource::Account("700".into()),
        LimitedResource::Refund("1-000042".into()),
        LimitedResource::Unreceipted {
            day: business_day(),
            person: text("700"),
        },
        LimitedResource::Serial {
            item: "tv".into(),
            serial: text("SN-1"),
        },
        LimitedResource::Stock("tv".into()),
        LimitedResource::OfflineCards,
        LimitedResource::SuspendedSale(text("S1-1")),
        LimitedResource::OpenSale {
            lane: lane('b'),
            takeover_id: cart().takeover_id(0),
            steps: 7,
        },
    ]
}

pub fn shares() -> Vec<Share> {
    let share = |(number, resource)| Share {
        id: ShareId {
            started: 300,
            number,
        },
        reservation: Reservation { resource, units: 2 },
    };
    (1..).zip(limited_resources()).map(share).collect()
}

fn demands() -> Vec<Demand> {
    vec![Demand::new(limited_resources().remove(0), 2, 400)]
}

fn reservations_held() -> Event {
    Event::Cart(CartEvent::ReservationsHeld {
        cart: cart(),
        reservations: vec![shares().remove(0).reservation],
        drawn: shares(),
        risk: Some(Box::new(Risk {
            taken: demands(),
            day: business_day(),
            by: Some(reason("a regular")),
            seen: vec![(lane('b'), 301)],
            awaits_other_store: false,
        })),
    })
}

/// Returns a fund of every origin.
fn funds() -> Vec<Fund> {
    use model::FundOrigin as Origin;
    let store = || "K7QF".to_owned();
    let customer = || "700".into();
    let origins = [
        Origin::Cash,
        Origin::Card(Box::new(CardCharge {
            source: card_source(),
            terminal: "POI-1".to_owned(),
            transaction: card_transaction("t-1"),
            last_four: Some("0119".to_owned()),
        })),
        Origin::StandaloneCard,
        Origin::Ebt,
        Origin::Custom {
            kind: TenderKind::Custom("Transfer".to_owned()),
        },
        Origin::Account {
            store: store(),
            customer: customer(),
        },
        Origin::GiftCard { store: store() },
        Origin::Points {
            store: store(),
            customer: customer(),
            points: 7,
        },
        Origin::StoreCredit,
        Origin::Voucher,
        Origin::CreditOnly,
        Origin::NoReceipt { cash: true },
        Origin::BottleReturn,
    ];
    Vec::from(origins.map(|origin| Fund {
        line: Some(1),
        tender: Some(1),
        ..Fund::new(origin, 50)
    }))
}

/// Returns pricing terms with all fields set.
fn terms() -> Terms {
    let discount = |value| CartDiscount {
        line: Some(1),
        value,
        reason: "dented tin".to_owned(),
        by: by(),
        role: Role::Supervisor,
        limit: Rate::from_percent(20),
        approved: Some(usd(20)),
    };
    let offs = [
        DiscountValue::Percent(Rate::from_percent(5)),
        DiscountValue::Amount(usd(50)),
    ];
    Terms {
        kept_prices: Some(Box::new(KeptPrices {
            name: "Earlier price".to_owned(),
            lines: [(1, (20, 80))].into(),
            included: (1, 0),
        })),
        ebt_by_line: Vec::new(),
        place: SaleSite {
            store: "12".to_owned(),
            store_groups: ["north".to_owned()].into(),
            lane: 3,
            self_checkout: true,
            tax: TaxRules {
                rounding: TaxRounding::Line,
                deposits_taxed: true,
                manufacturer_coupons_reduce_tax: true,
                exempt_from_included: true,
                rounding_mode: Rounding::HalfUp,
            },
            part_returns: PartialReturns::KeepBenefit,
        },
        customer_snapshot: CustomerSnapshot {
            groups: ["club".to_owned()].into(),
            employee: true,
            contracts: ["acme".to_owned()].into(),
            birthday_within_days: Some(7),
            history: PurchaseHistory {
                receipts: 7,
                spent_minor: 12_345,
                stamps: [("coffee".to_owned(), 7)].into(),
                months: [(
                    "2026-11".to_owned(),
                    promotions::MonthlyTotals {
                        spent_minor: 12_345,
                        saved_minor: [("staff".to_owned(), 500)].into(),
                    },
                )]
                .into(),
                redemptions: [("tv".to_owned(), 1)].into(),
            },
            bought: [("milk".into(), 3)].into(),
            exemption: Some("EX-17".to_owned()),
        },
        coupons: coupons(),
        discounts: offs.map(discount).into(),
        tender: Some("account".to_owned()),
        remaining_uses: [("tv".to_owned(), 2)].into(),
        as_of: Some(fixed_time()),
    }
}

fn coupons() -> Vec<PresentedCoupon> {
    let purchase = |minimum| Purchase {
        minimum,
        company: "0036000".to_owned(),
        family: "110".to_owned(),
    };
    let requirements = |rule, others: &[MinimumPurchase]| {
        Some(Box::new(Purchases {
            rule,
            first: purchase(MinimumPurchase::Units(2)),
            others: others.iter().copied().map(purchase).collect(),
        }))
    };
    let all = [
        None,
        requirements(PurchaseRule::Any, &[]),
        requirements(
            PurchaseRule::All,
            &[MinimumPurchase::Grams(454), MinimumPurchase::Spend(500)],
        ),
        requirements(PurchaseRule::FirstAndOther, &[MinimumPurchase::Sale(2500)]),
        requirements(PurchaseRule::Other, &[MinimumPurchase::CashierCheck]),
    ];
    Vec::from(all.map(|requirements| PresentedCoupon {
        code: "SPRING".to_owned(),
        serial: Some("1-000007".to_owned()),
        requirements,
        discount_minor: 0,
    }))
}

pub fn state_tax() -> TaxPart {
    TaxPart::new("State".to_owned(), Rate::from_percent(4))
}

/// Returns a line with its optional fields set.
fn full_line() -> Line {
    let mut line = line(1, "ham", 455, usd(899));
    line.deposit = Some(usd(25));
    line.price_override = Some(reason("dented tin"));
    line.tax.parts = vec![state_tax()];
    line.detail = LineDetail {
        shelf: Some(Box::new(model::ShelfTerms {
            waiting_price: Some(money::Money::from_minor(299, money::Currency::USD)),
            ..Default::default()
        })),
        lowered_price: None,
        free_gift: true,
        variant: "Navy, XL".to_owned(),
        price_excess: 50,
        marks: UnitDetails {
            lot: Some("L7".to_owned()),
            serial: Some("S1".to_owned()),
            best_before: Some("2026-12-01".to_owned()),
            expires: Some("2026-12-31".to_owned()),
            add_on: Some("05".to_owned()),
        },
        notes: vec!["gift".to_owned()],
        tax_override: Some(reason("exempt")),
        returned: None,
        linked_to: Some(7),
        kit: vec![KitPart {
            item: "4".into(),
            milli: 2000,
        }],
        kit_taxes: vec![KitTax {
            tax: line.tax.clone(),
            weight: 600,
        }],
        serial_items: vec!["4".into()],
        kit_lots: [].into(),
        tare_grams: 20,
        floor: Some(usd(700)),
        gift_card: None,
        attributes: Attributes::parse("organic=yes size=xl").unwrap(),
        fee: true,
        package_quantity: Some(Quantity::from_grams(754)),
        by_lot: true,
        account: None,
        owed: None,
    };
    line
}

/// Returns one line of each kind other than a plain sale.
fn special_lines() -> Vec<Line> {
    let with = |number, change: fn(&mut LineDetail)| {
        let mut line = line(number, "tea", 1000, usd(400));
        change(&mut line.detail);
        line
    };
    let back = |number, gift: bool, from: Option<Returner>| {
        let mut line = line(number, "tea", 1000, usd(400));
        line.detail.returned = Some(Box::new(ReturnOrigin {
            basis: match from {
                Some(from) => ReturnBasis::Unreceipted(UnreceiptedReturn {
                    from,
                    is_over_limit: false,
                    by: by(),
                }),
                None => ReturnBasis::Receipted {
                    receipt: "1-000001".into(),
                    line: 2,
                },
            },
            funding: ReturnFunding {
                taken: Portion {
                    lines: vec![LinePortion {
                        line: 2,
                        milli: 1000,
                        amounts: vec![400],
                        units: vec![0, 1],
                        points: 4,
                    }],
                    funds: vec![(0, 400)],
                },
                funds: vec![Fund::new(model::FundOrigin::Cash, 400)],
            },
            cost: line_total(number, usd(-400)),
            reason: "does not fit".to_owned(),
            restock: !gift,
            gift,
        }));
        line
    };
    let mut grapes = line(3, "grapes", 1000, usd(299));
    grapes.quantity = Quantity::from_milli(1230, Unit::Pound);
    let mut lines = vec![
        with(1, |detail| detail.gift_card = Some("G-1".into())),
        with(2, |detail| {
            detail.account = Some("700".into());
            detail.owed = Some(usd(4200));
        }),
        grapes,
        back(4, false, None),
        back(5, true, None),
    ];
    let returners = (6..).zip(returners());
    lines.extend(returners.map(|(number, from)| back(number, false, Some(from))));
    lines
}

pub fn returners() -> [Returner; 3] {
    let customer = "700".into();
    let note = "passport C01X0006H".to_owned();
    [
        Returner::Customer { customer },
        Returner::Document { note },
        Returner::BottleReturn,
    ]
}

pub fn tenders() -> Vec<Tender> {
    let number = "V-1";
    let amount = usd(500);
    vec![
        Tender::Cash { amount },
        Tender::Rounding { amount: usd(-2) },
        Tender::ForeignCash {
            given: eur(400),
            rate: "1.25".to_owned(),
            amount,
        },
        voucher(number, 1000, 500),
        Tender::Check {
            number: number.into(),
            amount,
        },
        Tender::StoreCredit {
            number: number.into(),
            amount,
        },
        Tender::Account {
            customer: "700".into(),
            amount,
        },
        Tender::GiftCard {
            number: number.into(),
            amount,
            balance: usd(2104),
        },
        Tender::Points {
            customer: "700".into(),
            points: 300,
            amount,
            balance: 40,
        },
        Tender::StandaloneCard { amount },
        Tender::Custom {
            kind: TenderKind::Custom("Venmo".to_owned()),
            amount,
        },
        Tender::Ebt {
            amount,
            lines: vec![(1, amount)],
        },
        Tender::Card {
            amount: usd(200),
            card: Box::new(card_payment()),
        },
    ]
}

fn card_payment() -> CardPayment {
    CardPayment {
        reference: "R1".to_owned(),
        over_limit: true,
        refund_of: Some(card_source()),
        ..crate::fixtures::card_payment(7, card_approval())
    }
}

fn card_source() -> CardTenderRef {
    CardTenderRef {
        receipt: "1-000001".into(),
        tender: 1,
    }
}

fn card_approval() -> CardApproval {
    let word = |word: &str| Some(word.to_owned());
    CardApproval {
        amount: usd(230),
        tip: Some(usd(30)),
        transaction: card_transaction("t-1"),
        brand: word("VISA"),
        last_four: word("0119"),
        token: word("tok-1"),
        approval_code: word("000001"),
        offline: true,
        slip: vec!["MERCHANT COPY".to_owned()],
        customer_slip: vec!["CUSTOMER COPY".to_owned()],
        signature: true,
        cash_back: None,
    }
}

pub fn card_operations() -> [CardOperation; 4] {
    let amount = usd(200);
    let tip = Some(usd(30));
    [
        CardOperation::Pay { amount, tip },
        CardOperation::Refund {
            amount,
            tip,
            source: Some(card_source()),
            tender: Some(1),
            original: card_transaction("t-1"),
            charged_at: Some("POI-2".to_owned()),
            last_four: Some("0119".to_owned()),
        },
        CardOperation::Reject {
            amount: usd(1200),
            card: Box::new(card_payment()),
            reason: "over the limit".to_owned(),
        },
        CardOperation::Reverse {
            amount,
            original: card_transaction("t-1"),
            tender: Some(1),
            source: Some(card_source()),
        },
    ]
}

pub fn card_responses() -> [CardResponse; 3] {
    let reason = || "no answer".to_owned();
    [
        CardResponse::Approved {
            approval: Box::new(card_approval()),
        },
        CardResponse::Declined {
            reason: reason(),
            cause: model::DeclineCause::Other,
        },
        CardResponse::Unknown { reason: reason() },
    ]
}

fn card_events() -> Vec<Event> {
    let at = fixed_time();
    let new_request = |operation| {
        Box::new(CardRequest {
            reference: "R1".to_owned(),
            route: Some("L1/POI-1@10.0.0.20:10000".to_owned()),
            inherited: Some(InheritedCardRequest {
                number: 5,
                takeover_id: cart().takeover_id(0),
            }),
            cart: cart(),
            ..card_request(7, operation)
        })
    };
    let [pay, ..] = card_operations();
    let requested = card_operations().map(|operation| CardEvent::CardRequested {
        request: new_request(operation),
    });
    let responded = card_responses().map(|response| CardEvent::CardResponded {
        request: new_request(pay.clone()),
        late: matches!(response, CardResponse::Declined { .. }),
        response,
        at,
    });
    let others = [
        CardEvent::CardIntentCreated {
            number: 7,
            intent: "pi_1".to_owned(),
            at,
        },
        CardEvent::CardCanceled {
            number: 7,
            by: by(),
            at,
        },
        CardEvent::CardDeferred {
            request: new_request(pay),
            unknown_reason: "no answer".to_owned(),
            reason: "closing time".to_owned(),
            lanes_off: Vec::new(),
            by: by(),
            at,
        },
        CardEvent::CardSettled {
            payment: Box::new(OfflineCardPayment {
                source: card_source(),
                card: card_payment(),
                at,
                day: at.business_day(),
            }),
            outcome: crate::offline::approved(20),
            at,
        },
        CardEvent::GiftCardReclaimed {
            number: "GC-1".into(),
            amount: usd(20),
            day: at.business_day(),
            at,
        },
        CardEvent::CardWrittenOff {
            write_off: CardWriteOff {
                reference: "S1-R7".to_owned(),
                terminal: "POI-1".to_owned(),
                amount: usd(20),
                paid_on: at.business_day(),
                resolved_minor: 20,
            },
            day: at.business_day(),
            at,
        },
    ];
    chain!(requested, responded, others)
        .map(Event::Card)
        .collect()
}

/// Returns a cart with all fields set.
pub fn full_cart(phase: CartPhase) -> Cart {
    Cart {
        offers: demands(),
        reservations: vec![shares().remove(0).reservation],
        takeovers: 1,
        version: 3,
        refused_scans: vec![refused_scan()],
        standalone_request: Some(usd(100)),
        id: cart(),
        book: BookVersion(7),
        day: business_day(),
        opened_at: fixed_time(),
        reference: Some("basket 9".to_owned()),
        lines: vec![full_line()],
        customer: Some(("700".into(), Tier::Gold)),
        age_confirmed: 21,
        phase,
        tenders: tenders(),
        deposit_drawers: vec![Some(model::DrawerPeriod { lane: 1, counts: 4 }), None],
        notes: vec!["for Grace".to_owned()],
        terms: terms(),
        document: Some(Box::new(SavedDocument {
            kind: DocumentKind::Order,
            until: Some(business_day()),
            due: usd(409),
            totals: Box::new(full_receipt().totals),
        })),
        ticket_secret: Some("9XW2M4TB".to_owned()),
        refund_override: Some(Box::new(reason("the card is lost"))),
        voids: Some(Box::new(voids())),
    }
}

fn voids() -> PostVoid {
    PostVoid {
        duplicate_of: Some("2-000007".into()),
        receipt: "1-000001".into(),
        reason: reason("the wrong customer"),
        released: vec!["SPRING:7".to_owned()],
        coupons: coupons().into_iter().take(1).collect(),
    }
}

/// Returns a receipt with all fields set.
fn full_receipt() -> Receipt {
    let part = TaxPartTotal {
        name: "State".to_owned(),
        rate: Rate::from_percent(4),
        taxable: usd(198),
        amount: usd(8),
    };
    let promotion = PromotionTotal {
        promotion: "tv".to_owned(),
        name: "Door-buster".to_owned(),
        amount: usd(5),
        times: 1,
        funded_by: Some("manufacturer".to_owned()),
        shared: false,
    };
    let mut receipt = receipt(cart(), DAY, &[("milk", 2000, 198)]);
    receipt.customer = Some("700".into());
    receipt.reference = Some("basket 9".to_owned());
    receipt.lines.push(full_line());
    receipt.lines.extend(special_lines());
    receipt.totals.lines = vec![LineTotal {
        discount: usd(5),
        tax: usd(8),
        promotions: vec![promotion.clone()],
        tax_detail: TaxDetail {
            split: Vec::new(),
            ebt_paid: None,
            coupons_taxed: true,
            exempt: true,
            deposit_taxed: true,
            parts: vec![part.clone()],
        },
        units: vec![PricedUnits {
            line: 1,
            count: 1,
            list: usd(100),
            paid: usd(84),
            offers: Vec::new(),
        }],
        ..line_total(1, usd(198))
    }];
    receipt.totals.promotions = vec![promotion];
    receipt.totals.taxes = vec![TaxTotal {
        tax: "local".into(),
        name: "Sales tax".to_owned(),
        rate: Rate::from_percent(4),
        included: false,
        taxable: usd(198),
        amount: usd(8),
        exempt: true,
        parts: vec![part],
    }];
    receipt.totals.points = vec![PointsTotal {
        lines: vec![1],
        promotion: "double".to_owned(),
        name: "Double points".to_owned(),
        points: 18,
    }];
    receipt.totals.next_coupons = vec!["AUTUMN".to_owned()];
    receipt.totals.gifts = [("welcome".to_owned(), 1)].into();
    receipt.tenders = tenders();
    let detail = &mut receipt.detail;
    detail.store = "K7QF".to_owned();
    detail.notes = vec!["collect at five".to_owned()];
    detail.terms = terms();
    detail.coupons_used = coupons();
    detail.coupons_used[0].discount_minor = 500;
    detail.funding = Some(funds());
    detail.in_other_drawers = vec![2];
    detail.refund_override = Some(reason("the card is lost"));
    detail.voids = Some(Box::new(voids()));
    detail.credit_left = vec![(0, usd(250))];
    receipt
}

pub fn completed(receipt: Receipt) -> Event {
    Event::Sale(SaleEvent::Completed {
        cart: receipt.cart,
        receipt: Box::new(receipt),
    })
}

/// Returns the events of a sale, from opening the cart to the receipt.
fn sale_events() -> Vec<Event> {
    let cart = cart();
    let opened = Event::Sale(SaleEvent::CartOpened {
        cart,
        book: BookVersion(7),
        day: business_day(),
        at: fixed_time(),
        reference: Some("basket 9".to_owned()),
        place: terms().place,
        voids: Some(Box::new(voids())),
    });

    let mut events = vec![
        CartEvent::LineAdded {
            cart,
            line: full_line(),
        },
        CartEvent::QuantityChanged {
            cart,
            line: 1,
            quantity: Quantity::from_grams(500),
            reason: Some(Box::new(reason("weighed again"))),
        },
        CartEvent::PriceOverridden {
            cart,
            line: 1,
            unit_price: usd(500),
            regular: Some(usd(600).into()),
            reason: reason("dented tin"),
        },
        CartEvent::TaxOverridden {
            cart,
            line: 1,
            tax: full_line().tax.clone(),
            reason: reason("exempt"),
        },
        CartEvent::LineVoided { cart, line: 1 },
        CartEvent::LinesMerged {
            cart,
            lines: vec![2],
            into: 1,
        },
        CartEvent::AgeConfirmed {
            cart,
            years: 21,
            by: "101".into(),
        },
        CartEvent::NoteAdded {
            cart,
            line: Some(1),
            text: "gift".to_owned(),
        },
        CartEvent::CustomerSet {
            cart,
            customer: "700".into(),
            tier: Tier::Gold,
            customer_snapshot: Box::new(terms().customer_snapshot),
        },
        CartEvent::CustomerUnset { cart },
    ];
    let lines = special_lines().into_iter();
    events.extend(lines.map(|line| CartEvent::LineAdded { cart, line }));
    events.extend(price_events());
    events.push(CartEvent::TenderStarted {
        cart,
        at: fixed_time(),
        due: usd(1234),
        as_of: Some(fixed_time()),
    });
    let tendered = |tender| CartEvent::Tendered { cart, tender };
    events.extend(tenders().into_iter().map(tendered));
    events.extend([
        CartEvent::TenderVoided { cart, number: 2 },
        CartEvent::TendersCanceled { cart },
        CartEvent::ScanRefused {
            cart,
            scan: refused_scan(),
        },
        CartEvent::ScanDismissed {
            cart,
            code: "777".to_owned(),
        },
        CartEvent::StandaloneRequested {
            cart,
            amount: usd(100),
        },
        CartEvent::StandaloneCanceled { cart },
    ]);

    let ends = [
        completed(receipt(
            cart,
            DAY,
            &[("milk", 2000, 198), ("ham", 455, 250)],
        )),
        completed(full_receipt()),
        Event::Sale(SaleEvent::CartVoided {
            cart,
            reason: "left the shop".to_owned(),
            at: fixed_time(),
        }),
    ];
    let changes = events.into_iter().map(Event::Cart);
    chain!([opened], changes, ends).collect()
}

/// Returns the events that affect pricing without changing the lines.
fn price_events() -> Vec<CartEvent> {
    let cart = cart();
    let coupons = coupons().into_iter();
    let taken = coupons.map(|coupon| CartEvent::CouponAdded { cart, coupon });
    let discounts = terms().discounts.into_iter();
    let given = discounts.map(|discount| CartEvent::DiscountApplied { cart, discount });
    let others = [
        CartEvent::CouponRemoved { cart, number: 1 },
        CartEvent::DiscountVoided { cart, number: 1 },
        CartEvent::TenderQuoted {
            cart,
            tender: Some("account".to_owned()),
            before: usd(1000),
            due: usd(900),
        },
        CartEvent::Repriced {
            cart,
            book: BookVersion(9),
            prices: [(1, usd(280).into()), (3, usd(99).into())].into(),
            items: [(3, "milk".into())].into(),
            shelves: [(3, None)].into(),
            before: usd(640),
            due: usd(579),
            as_of: Some(fixed_time()),
            kept: terms().kept_prices,
        },
        CartEvent::DayChanged {
            cart,
            day: business_day(),
        },
        CartEvent::LimitsUpdated {
            cart,
            remaining_uses: terms().remaining_uses,
            offers: demands(),
            customer_snapshot: Some(Box::new(terms().customer_snapshot)),
            redemptions: [("tv".to_owned(), 1)].into(),
        },
        CartEvent::ReturnsValued {
            cart,
            lines: vec![(
                1,
                ReturnOrigin {
                    basis: ReturnBasis::Receipted {
                        receipt: "1-000001".into(),
                        line: 2,
                    },
                    ..*return_origin("1-000001", line_total(1, usd(-400)))
                },
            )],
        },
        CartEvent::RefundMethodOverridden {
            cart,
            reason: reason("the card is lost"),
        },
    ];
    chain!(taken, given, others).collect()
}

fn refused_scan() -> RefusedScan {
    RefusedScan {
        code: "777".to_owned(),
        reason: "No item has the code 777.".to_owned(),
        is_unknown: true,
        lacks_variant: false,
    }
}

/// Returns the events for sign-ins, approvals and suspended sales.
fn session_events() -> Vec<Event> {
    let at = fixed_time();
    let name = || "Barbara".to_owned();
    let command = || "override-price".to_owned();
    let reason = || "the shelf label says so".to_owned();
    let selling = full_cart(CartPhase::Selling);
    let paying = full_cart(CartPhase::Paying { at, due: usd(409) });
    vec![
        Event::Session(SessionEvent::SignedIn {
            employee: "101".into(),
            name: "Ada".to_owned(),
            role: Role::Supervisor,
            at,
        }),
        Event::Session(SessionEvent::SignInFailed {
            employee: "101".into(),
            at,
        }),
        Event::Session(SessionEvent::SignedOut { at }),
        Event::Session(SessionEvent::Approved {
            by: by(),
            name: name(),
            role: Role::Supervisor,
            requested_by: "101".into(),
            command: command(),
            at,
            reason: reason(),
            lane: Some(2),
        }),
        Event::Session(SessionEvent::ApprovedRemotely {
            by: by(),
            name: name(),
            role: Role::Supervisor,
            lane: 1,
            requested_by: "101".into(),
            command: command(),
            reason: reason(),
            at,
        }),
        Event::Sale(SaleEvent::Suspended {
            ticket: "S1-1".to_owned(),
            open: Box::new(selling),
            by: by(),
            at,
        }),
        Event::Sale(SaleEvent::Resumed {
            ticket: "S1-1".to_owned(),
            open: Box::new(paying.clone()),
            from: Some(TakeoverSource {
                lane: lane('b'),
                number: 2,
                steps: 7,
                has_card: true,
            }),
            by: by(),
            at,
        }),
        Event::Sale(SaleEvent::Surrendered {
            lines_taken: 1,
            open: Box::new(paying),
            to: 2,
            at,
        }),
        reservations_held(),
    ]
}

pub fn opening_balances(gift_card: &str) -> [OpeningBalance; 3] {
    [
        OpeningBalance::GiftCard {
            number: gift_card.into(),
            minor: 2500,
        },
        OpeningBalance::Points {
            customer: "77".into(),
            points: 1200,
        },
        OpeningBalance::Account {
            customer: "77".into(),
            minor: 3500,
        },
    ]
}

/// Returns the events for business days, drawers and reports.
fn day_events() -> Vec<Event> {
    let day = business_day();
    let at = fixed_time();
    let mut books = ClosedBooks::default();
    books
        .changes
        .add_movement(AccountClass::Sales, AccountClass::Cash, 250);
    let mut report = Tally::default();
    report.add(&completed(full_receipt()));
    let moved = [
        (CashPlace::Drawer, CashPlace::Safe),
        (CashPlace::Income, CashPlace::Drawer),
        (CashPlace::Drawer, CashPlace::Expense),
        (CashPlace::Drawer, CashPlace::Tips),
        (CashPlace::Safe, CashPlace::Bank),
    ];
    let moved = moved.map(|(from, to)| DrawerEvent::CashMoved {
        from,
        to,
        amount: usd(5000),
        reason: "stamps".to_owned(),
        day,
        by: by(),
        at,
    });
    let euros = DrawerCount {
        pieces: vec![(eur(1000), 1)],
        counted: eur(1000),
        expected: eur(1500),
        over_minor: -625,
    };
    let events = [
        DrawerEvent::DayOpened { day, by: by(), at },
        DrawerEvent::DrawerOpened {
            float: usd(10_000),
            expected: Some(usd(9_900)),
            used_since_ms: Some(at.unix_ms),
            day,
            by: by(),
            at,
        },
        DrawerEvent::DrawerAssigned {
            employee: "101".into(),
            by: by(),
            at,
        },
        DrawerEvent::NoSale {
            reason: "change".to_owned(),
            by: by(),
            at,
        },
        DrawerEvent::TenderCorrected {
            receipt: "1-000007".into(),
            correction: Box::new(model::TenderCorrection {
                number: 1,
                from: vec![Tender::Cash { amount: usd(2000) }],
                to: Tender::StandaloneCard { amount: usd(2000) },
            }),
            was_counted: true,
            reason: "wrong key".to_owned(),
            day,
            by: by(),
            at,
        },
        DrawerEvent::PrepaymentRefunded {
            cart: cart(),
            tenders: vec![(TenderKind::Cash, eur(30_000))],
            cashier: by(),
            by: by(),
            at,
        },
        DrawerEvent::TenderDropped {
            kind: DrawerKey::Cash(money::Currency::EUR),
            amount: eur(1000),
            day,
            by: by(),
            at,
        },
        DrawerEvent::DrawerCounted {
            pieces: vec![(usd(2000), 3), (usd(25), 4)],
            counted: usd(6100),
            expected: usd(6050),
            others: [(DrawerKey::Cash(money::Currency::EUR), euros.clone())].into(),
            stays: usd(5000),

            replaces: Some(Box::new(ClosingCount {
                counted: usd(61_000),
                expected: usd(6050),
                others: [(DrawerKey::Cash(money::Currency::EUR), euros)].into(),
                stays: usd(5000),

                day,
                at,
            })),
            day,
            by: by(),
            at,
        },
        DrawerEvent::SafeCounted {
            counted: usd(30_000),
            expected: Some(usd(30_500)),
            day,
            by: by(),
            at,
        },
        DrawerEvent::BalancesWrittenOff {
            balances: model::ErasedBalances {
                owed_minor: 500,
                points: 20,
            },
            currency: money::Currency::USD,
            day: "2026-11-27".parse().unwrap(),
            at,
        },
        DrawerEvent::SafeAdjusted {
            adjustment: model::SafeAdjustment {
                day,
                opening_minor: 0,
                over_minor: -500,
            },
            currency: Currency::USD,
            at,
        },
        DrawerEvent::BalancesOpened {
            balances: opening_balances("GC-1").into(),
            currency: Currency::USD,
            day,
            by: by(),
            at,
        },
        DrawerEvent::ReportedZ {
            number: 1,
            report: Box::new(report),
            by: by(),
            at,
        },
        DrawerEvent::DayClosed {
            day,
            unreplicated_receipts: 3,
            by: by(),
            at,
        },
        DrawerEvent::StoreClosed {
            books: Some(Box::new(books)),
            day,
            lanes: crate::day::missing_lane(),
            unreplicated_receipts: 3,
            by: by(),
            at,
        },
    ];
    chain(events, moved).map(Event::Drawer).collect()
}

pub fn stock_operations() -> [StockOperation; 5] {
    let word = || "12".to_owned();
    [
        StockOperation::Receive {
            reference: Some(word()),
        },
        StockOperation::Count,
        StockOperation::Adjust { reason: word() },
        StockOperation::ReturnToSupplier {
            reference: Some(word()),
        },
        StockOperation::SupplierCredit {
            reference: Some(word()),
        },
    ]
}

/// Returns the events for stock, customers and training.
fn other_events() -> Vec<Event> {
    let at = fixed_time();
    let moved = stock_operations().map(|operation| {
        Event::Stock(StockEvent::StockMoved {
            item: "milk".into(),
            code: "4006381333931".to_owned(),
            operation,
            milli: -1500,
            before_milli: Some(2000),
            booked: None,
            lot: Some("L7".to_owned()),
            cost: Some(cost("0.85")),
            by: by(),
            at,
        })
    });
    let values = CustomerField::ALL.map(|field| {
        let text = format!("{} said", field.name());
        (
            field,
            if field.is_personal() {
                WITHHELD.to_owned()
            } else {
                text
            },
        )
    });
    let others = [
        counted("milk", Some("L7"), 2000, vec![(lane('a'), 3)], at),
        recorded(shipment(STORE, NORTH)),
        Event::Customer(CustomerEvent::CustomerSaved {
            customer: "700".into(),
            created: true,
            base: [(CustomerField::Name, 1_700_000_000_000)].into(),
            fields: values.into(),
            by: by(),
            at,
        }),
        Event::Customer(CustomerEvent::CustomersMerged {
            from: "701".into(),
            into: "700".into(),
            reason: "signed up twice".to_owned(),
            by: by(),
            at,
        }),
        Event::Customer(CustomerEvent::InvoiceIssued {
            invoice: Box::new(model::Invoice {
                cancels: Some("K7QF-1-00001".to_owned()),
                credits: vec!["K7QF-2-00001".to_owned()],
                ..testkit::invoices::invoice(2, "1-000001", usd(500))
            }),
            buyer: None,
        }),
        Event::Customer(CustomerEvent::CustomerFlagged {
            customer: "700".into(),
            concern: CustomerConcern::DuplicateOf("702".into()),
        }),
        Event::Customer(CustomerEvent::CustomerErased {
            customer: "700".into(),
            reason: "asked for it".to_owned(),
            by: by(),
            at,
        }),
        Event::Session(SessionEvent::DateConfirmed {
            was: at,
            by: by(),
            at,
        }),
        Event::Training(TrainingEvent::TrainingStarted { by: by(), at }),
        Event::Training(TrainingEvent::Training {
            event: Box::new(Event::Session(SessionEvent::SignedOut { at })),
        }),
        Event::Training(TrainingEvent::TrainingEnded { by: by(), at }),
    ];
    let (_, movement) = match &moved[0] {
        Event::Stock(event) => event.movement((1, 2, 3, 4).into()).unwrap(),
        other => panic!("{other:?} moves no stock"),
    };
    let restated = [
        StockEvent::StockCorrected {
            movement: Box::new(movement),
            replaced_milli: 1000,
            by: by(),
            at,
        },
        StockEvent::StockMerged {
            from: "milk".into(),
            into: "whole-milk".into(),
            lot: Some("L7".to_owned()),
            milli: 2000,
            by: by(),
            at,
        },
    ];
    chain!(moved, restated.map(Event::Stock), others).collect()
}

/// Returns a sample of every event variant, with extra samples for variants that have several forms.
pub fn events() -> Vec<Event> {
    [
        session_events(),
        sale_events(),
        card_events(),
        day_events(),
        other_events(),
        access_events(),
    ]
    .concat()
}

pub fn facts() -> Vec<Fact> {
    let started = lane_started(1);
    let entry = Entry::from_body(&body(1, started.clone()));
    let events = events().into_iter();
    let mut facts = vec![
        started,
        Fact::LaneClosed,
        Fact::SharesReturned {
            shares: vec![shares()[0].id],
        },
        worksheet_line(),
        Fact::LabelsPrinted(vec![printed_label()]),
        Fact::StockNews(StockNews {
            stores: [(NORTH, Some("North".to_owned()))].into(),
            transfers: vec![shipment(NORTH, STORE)],
        }),
        Fact::ClockCorrected {
            machine_ms: 1_577_836_800_000,
            now_ms: fixed_time().unix_ms,
        },
        Fact::Audit {
            by: "102".to_owned(),
            action: AuditAction::ViewedCustomers(vec!["700".into()]),
        },
        Fact::UpdateFailed {
            release: "0.2.0".to_owned(),
            problem: UpdateProblem::RolledBack,
        },
        Fact::SellingResumed {
            reason: "the disk was full".to_owned(),
            since_ms: 1_795_773_500_000,
        },
        Fact::salvage(&[entry], None),
    ];
    facts.extend(change_facts());
    facts.extend(events.map(|event| Fact::Register {
        event,
        request: Some("robot-7/42".to_owned()),
    }));
    facts.push(status_changed());
    facts.push(Fact::Admitted(sample_certificate()));
    let epoch = Epoch::FIRST.next(2);
    facts.push(Fact::Rejoined { epoch });
    facts.push(Fact::Decided(Decision::ContinuedWithout {
        epoch,
        lanes: [lane('b')].into(),
        by: "102".to_owned(),
    }));
    facts.push(Fact::Decided(Decision::DoubtEnded {
        epoch,
        lanes: [lane('b')].into(),
        by: "102".to_owned(),
    }));
    facts
}

fn change_facts() -> [Fact; 3] {
    let id = Revision {
        ms: 1_795_773_600_000,
        step: 1,
        lane: 2,
        publication: 7,
        is_local: true,
    };
    let change = |record| RecordChange {
        record,
        revisions: Default::default(),
        published: Some(PublishedFields {
            number: 7,
            slot: Default::default(),
            fields: vec!["price".to_owned()],
        }),
    };
    let holder = CredentialHolder::Program("web shop".to_owned());
    let set = ChangeSet {
        id,
        author: "102".to_owned(),
        source: ChangeSource::Publication {
            number: 7,
            after: 4,
            at_ms: 5,
        },
        changes: crate::golden::records().into_iter().map(change).collect(),
        parts: Vec::new(),
        stock_import: Some(StockImport {
            at: fixed_time(),
            seen: vec![(lane('a'), 3)],
        }),
        credentials: vec![(holder, id, Some(Credential::new("sample", [].into())))],
        removed_managers: vec!["101".into()],
        access_parents: [(lane('b'), 5)].into(),
        form: None,
        rejected: None,
        rejected_ids: Vec::new(),
    };
    [
        Fact::ChangePart(vec![1, 2, 3]),
        Fact::ChangeSet(Box::new(set)),
        Fact::ChangeSetDue { id },
    ]
}

fn status_changed() -> Fact {
    let conditions = [
        LaneCondition::Mode {
            mode: ModeKind::Offline,
        },
        LaneCondition::Leader { lane: None },
        LaneCondition::Voters {
            lanes: vec![1, 2, 3],
        },
        LaneCondition::Peer {
            lane: 2,
            link: PeerLink::SwitchedOff,
        },
        LaneCondition::HeadOffice { reachable: true },
    ];
    let changes = conditions.map(|condition| StatusChange {
        at_ms: fixed_time().unix_ms,
        condition,
        outages: 2,
        outage_ms: 61_500,
        merged: 3,
    });
    Fact::StatusChanged {
        changes: changes.to_vec(),
    }
}

pub fn body(seq: u64, fact: Fact) -> EntryBody {
    EntryBody {
        v: 1,
        store: STORE,
        lane: lane('a'),
        seq,
        prev: EntryHash::compute(&seq.to_be_bytes()),
        hlc: Hlc {
            wall_ms: 1_795_773_600_000,
            counter: 3,
        },
        fact,
    }
}

/// Returns the events for locking, manager access, PIN recovery and declined approvals.
fn access_events() -> Vec<Event> {
    let by = || "201".into();
    let name = || "Barbara".to_owned();
    let at = fixed_time();
    let events = [
        SessionEvent::Locked {
            reason: LockReason::Idle,
            at,
        },
        SessionEvent::Unlocked { by: by(), at },
        SessionEvent::ManagerAccessStarted {
            employee: by(),
            name: name(),
            role: Role::Manager,
            at,
        },
        SessionEvent::ManagerAccessEnded { at },
        SessionEvent::PinRecovered {
            employee: by(),
            name: name(),
            at,
        },
        SessionEvent::ApprovalDeclined {
            by: by(),
            name: name(),
            role: Role::Supervisor,
            lane: 1,
            requested_by: "101".into(),
            command: "pay-out".to_owned(),
            at,
        },
    ];
    events.map(Event::Session).into()
}
