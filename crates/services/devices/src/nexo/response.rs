//! Interprets the responses of a card terminal.

use catalog::Language;
use i18n::terminal;
use model::CardTransaction;
use money::{Currency, Money};

use super::message::{CardData, PaymentReceipt, PaymentResponse, Response};
use super::terminal::{Approval, CardDetails, PaymentOutcome, TerminalError};

pub(super) fn check_success(response: &Response, language: Language) -> Result<(), TerminalError> {
    match response.result.as_str() {
        "Success" => Ok(()),
        _ => Err(TerminalError::Refused(failure_reason(response, language))),
    }
}

/// Returns the reason for a failure, preferring the terminal's own message.
pub(super) fn failure_reason(response: &Response, language: Language) -> String {
    if let Some(message) = &response.additional_response {
        return message.clone();
    }
    let condition = response.error_condition.as_deref();
    let text = match condition.unwrap_or_default() {
        "" => terminal::NO_REASON,
        "Aborted" | "Cancel" => terminal::CANCELED,
        "Busy" => terminal::BUSY,
        "DeviceOut" | "UnavailableDevice" => terminal::HARDWARE_FAULT,
        "InProgress" => terminal::IN_PROGRESS,
        "InsertedCard" => terminal::CARD_INSERTED,
        "InvalidCard" => terminal::INVALID_CARD,
        "LoggedOut" => terminal::LOGGED_OUT,
        "NotAllowed" => terminal::NOT_ALLOWED,
        "NotFound" => terminal::NO_SUCH_PAYMENT,
        "PaymentRestriction" => terminal::RESTRICTED,
        "Refusal" => terminal::DECLINED,
        "UnavailableService" => terminal::UNSUPPORTED,
        "UnreachableHost" => terminal::BANK_UNREACHABLE,
        "WrongPIN" => terminal::WRONG_PIN,
        other => return other.to_owned(),
    };
    text.localize(language).to_owned()
}

/// Converts a payment response to an outcome.
pub(super) fn payment_outcome(
    response: &PaymentResponse,
    currency: Currency,
    language: Language,
) -> PaymentOutcome {
    let status = &response.response;
    match (status.result.as_str(), status.error_condition.as_deref()) {
        // If only part of the amount was authorized, only that part counts.
        ("Success" | "Partial", _) => match approval(response, currency) {
            Some(approval) => PaymentOutcome::Approved(approval),
            None => PaymentOutcome::InDoubt {
                reason: terminal::APPROVED_WITHOUT_AMOUNT
                    .localize(language)
                    .to_owned(),
            },
        },
        // The payment is still in progress, so this response is not final.
        (_, Some("InProgress")) => PaymentOutcome::InDoubt {
            reason: failure_reason(status, language),
        },
        (_, Some("UnreachableHost")) => PaymentOutcome::AcquirerUnreachable {
            reason: failure_reason(status, language),
            card: card_details(response),
        },
        _ => PaymentOutcome::NotCharged {
            reason: failure_reason(status, language),
        },
    }
}

/// Returns whether a refusal is final, so that retrying the payment cannot succeed.
pub(super) fn is_final_refusal(response: &PaymentResponse) -> bool {
    let condition = response.response.error_condition.as_deref();
    // These conditions concern the terminal or its connection, not the card.
    !matches!(
        condition,
        Some(
            "Aborted"
                | "Busy"
                | "Cancel"
                | "DeviceOut"
                | "InsertedCard"
                | "LoggedOut"
                | "UnavailableDevice"
                | "UnavailableService"
                | "UnreachableHost"
        )
    )
}

fn approval(response: &PaymentResponse, currency: Currency) -> Option<Approval> {
    let result = response.payment_result.as_ref()?;
    let authorized = &result.amounts_resp.as_ref()?.authorized_amount;
    let amount = Money::parse(&authorized.to_string(), currency).ok()?;
    let tip = result.amounts_resp.as_ref()?.tip_amount.as_ref();
    let tip = tip.and_then(|tip| Money::parse(&tip.to_string(), currency).ok());
    let cash_back = result.amounts_resp.as_ref()?.cash_back_amount.as_ref();
    let cash_back = cash_back.and_then(|cash| Money::parse(&cash.to_string(), currency).ok());
    let acquirer = result.payment_acquirer_data.as_ref();
    let receipts = &response.payment_receipt;
    let find = |kind: &str| {
        receipts
            .iter()
            .find(|receipt| receipt.document_qualifier == kind)
    };
    // Some terminals do not call the store's copy `CashierReceipt`, so fall back to any slip other than the
    // customer's.
    let others = receipts
        .iter()
        .find(|receipt| receipt.document_qualifier != "CustomerReceipt");
    let store_copy = find("CashierReceipt").or(others);
    Some(Approval {
        amount,
        tip,
        cash_back,
        card: card_details(response)?,
        approval_code: acquirer.and_then(|acquirer| acquirer.approval_code.clone()),
        offline: result.online_flag == Some(false),
        slip: slip_lines(store_copy),
        customer_slip: slip_lines(find("CustomerReceipt")),
        requires_signature: receipts
            .iter()
            .any(|receipt| receipt.required_signature_flag),
    })
}

/// Returns the lines of a slip supplied by the terminal.
fn slip_lines(receipt: Option<&PaymentReceipt>) -> Vec<String> {
    let text = receipt
        .into_iter()
        .flat_map(|p| &p.output_content.output_text);
    text.map(|line| line.text.clone()).collect()
}

/// Extracts the card details and the terminal's transaction id from a payment response.
fn card_details(response: &PaymentResponse) -> Option<CardDetails> {
    let transaction = &response.poi_data.as_ref()?.poi_transaction_id;
    let result = response.payment_result.as_ref();
    let instrument = result.and_then(|result| result.payment_instrument_data.as_ref());
    let card: Option<&CardData> = instrument.and_then(|data| data.card_data.as_ref());
    Some(CardDetails {
        transaction: CardTransaction {
            id: transaction.transaction_id.clone(),
            time: transaction.time_stamp.clone(),
        },
        brand: card.and_then(|card| card.payment_brand.clone()),
        last_four: card.and_then(|card| last_four(card.masked_pan.as_deref()?)),
        token: card.and_then(|card| Some(card.payment_token.as_ref()?.token_value.clone())),
    })
}

/// Returns the last four digits of a masked card number. Any other digits that the terminal left unmasked are
/// discarded.
fn last_four(masked: &str) -> Option<String> {
    let digits: Vec<char> = masked.chars().filter(char::is_ascii_digit).collect();
    let from = digits.len().checked_sub(4)?;
    Some(digits[from..].iter().collect())
}

#[cfg(test)]
mod tests {
    use super::*;

    /// Asserts that a payment response has the expected outcome, which is given as a short string.
    fn check(response: &str, rest: &str, expected: &str) {
        let text = format!(
            r#"{{"Response": {{{response}}},
                "POIData": {{"POITransactionID": {{"TransactionID": "7", "TimeStamp": "now"}}}}{rest}}}"#
        );
        let response: PaymentResponse = serde_json::from_str(&text).expect("a valid response");
        let got = match payment_outcome(&response, Currency::USD, Language::English) {
            PaymentOutcome::Approved(approval) => {
                let tip = approval.tip.map(|tip| format!(", tip {tip}"));
                let cash = approval.cash_back.map(|cash| format!(", cash back {cash}"));
                format!("{}{}", approval.amount, tip.or(cash).unwrap_or_default())
            }
            PaymentOutcome::NotCharged { reason } => format!("not charged: {reason}"),
            PaymentOutcome::AcquirerUnreachable { card, .. } => {
                let card = card.expect("the card was read");
                format!(
                    "read {} {}",
                    card.transaction.id,
                    card.brand.unwrap_or_default()
                )
            }
            PaymentOutcome::InDoubt { reason } => format!("in doubt: {reason}"),
        };
        assert_eq!(got, expected, "{text}");
    }

    #[test]
    fn keeps_only_the_last_four_digits() {
        let check = |masked: &str, expected: Option<&str>| {
            assert_eq!(last_four(masked).as_deref(), expected, "{masked}");
        };
        check("XXXXXXXXXXXX0119", Some("0119"));
        // Some terminals also leave the first digits unmasked. The digits in this test belong to no real
        // card.
        check("000000XXXXXX0119", Some("0119"));
        check("XXXXXXXXXXXXXX19", None);
    }

    #[test]
    fn uses_the_authorized_amount_and_treats_unclear_responses_as_in_doubt() {
        let authorized = |amounts: &str| {
            format!(r#", "PaymentResult": {{"AmountsResp": {{"AuthorizedAmount": {amounts}}}}}"#)
        };
        let success = r#""Result": "Success""#;
        check(success, &authorized("12.34"), "12.34");
        let cash_back = authorized(r#"24.00, "CashBackAmount": 20.00"#);
        check(success, &cash_back, "24.00, cash back 20.00");
        check(
            success,
            &authorized(r#"12.34, "TipAmount": 2"#),
            "12.34, tip 2.00",
        );
        check(
            success,
            "",
            "in doubt: the terminal approved the payment without an amount",
        );
        let partial = r#""Result": "Partial", "ErrorCondition": "Refusal""#;
        check(partial, &authorized("5.00"), "5.00");
        check(
            partial,
            "",
            "in doubt: the terminal approved the payment without an amount",
        );
        let failure =
            |condition: &str| format!(r#""Result": "Failure", "ErrorCondition": "{condition}""#);
        check(
            &failure("Refusal"),
            "",
            "not charged: the card was declined",
        );
        check(
            &failure("InProgress"),
            "",
            "in doubt: the terminal is still processing",
        );
        let card = r#", "PaymentResult": {"PaymentInstrumentData": {"PaymentInstrumentType": "Card",
            "CardData": {"PaymentBrand": "VISA", "MaskedPan": "XXXXXXXXXXXX0119"}}}"#;
        check(&failure("UnreachableHost"), card, "read 7 VISA");
    }
}
