//! Tests of localized refusal messages.

use catalog::{Language, Role};
use model::{Reason, Refusal, TenderKind};
use money::{Quantity, Unit};
use testkit::journals::usd;

#[test]
fn localizes_text_numbers_and_dates() {
    let check = |refusal: Refusal, expected: [&str; 4]| {
        let messages = Language::ALL.map(|language| refusal.localize(language).0);
        assert_eq!(messages, expected);
    };
    check(
        Refusal::Paying {
            paid: usd(1250),
            due: usd(2000),
        },
        [
            "Payment has started: 12.50 of 20.00 is paid.",
            "Die Zahlung läuft: 12,50 von 20,00 sind gezahlt.",
            "Le paiement a commencé : 12,50 payés sur 20,00.",
            "El pago ha empezado: se han pagado 12,50 de 20,00.",
        ],
    );
    check(
        Refusal::Expired {
            description: "Milk".to_owned(),
            expires: "2026-11-30".to_owned(),
        },
        [
            "Milk expired on 2026-11-30.",
            "Milk ist am 30.11.2026 abgelaufen.",
            "Milk est périmé depuis le 30/11/2026.",
            "Milk caducó el 30/11/2026.",
        ],
    );
    check(
        Refusal::RefundLimit {
            tender: TenderKind::Cash,
            left: usd(5),
        },
        [
            "Without a receipt, no more than 0.05 can be refunded in cash.",
            "Ohne Bon werden bar höchstens 0,05 erstattet.",
            "Sans ticket, le remboursement en espèces est limité à 0,05.",
            "Sin ticket, la devolución en efectivo se limita a 0,05.",
        ],
    );
    check(
        Refusal::DiscountLimit {
            needs: Role::Supervisor,
            left: usd(54),
        },
        [
            "That needs a supervisor. Without approval, the most you can still discount is 0.54.",
            "Das muss die Kassenaufsicht freigeben. Ohne Freigabe sind noch 0,54 Rabatt möglich.",
            "Il faut un responsable de caisse pour cela. Sans autorisation, la remise est limitée à 0,54.",
            "Para eso hace falta un supervisor. Sin autorización, aún se pueden descontar 0,54.",
        ],
    );
    check(
        Refusal::CouponOutsideValidity {
            coupon: "C-1".to_owned(),
            good: Box::new(Reason::ValidUntil("2026-11-29".to_owned())),
        },
        [
            "The coupon C-1 is valid until 2026-11-29.",
            "Der Coupon C-1 gilt bis 29.11.2026.",
            "Le coupon C-1 est valable jusqu'au 29/11/2026.",
            "El cupón C-1 vale hasta el 29/11/2026.",
        ],
    );
    let parsed = Quantity::parse("0.5", Unit::Each);
    check(
        Refusal::BadQuantity {
            reason: Box::new(parsed.expect_err("half a piece").into()),
        },
        [
            "This item is sold by the unit: '0.5' must be a whole number.",
            "Dieser Artikel wird stückweise verkauft: „0.5“ muss eine ganze Zahl sein.",
            "Cet article se vend à la pièce : « 0.5 » doit être un nombre entier.",
            "Este artículo se vende por unidades: «0.5» debe ser un número entero.",
        ],
    );
}

#[test]
fn a_custom_tender_is_shown_by_its_name() {
    let kind = TenderKind::Custom("Bank transfer".to_owned());
    let refusal = Refusal::TenderMustCoverTotal {
        tender: kind.clone(),
        left: usd(300),
    };
    for language in Language::ALL {
        assert_eq!(kind.localize(language), "Bank transfer");
        assert_eq!(TenderKind::localize_id("store-card", language), None);
        let (message, _) = refusal.localize(language);
        assert!(message.contains(" Bank transfer"), "{message}");
    }
    assert_eq!(TenderKind::Cash.localize(Language::German), "Bar");
}
