//! Interprets the responses of a card terminal. Only an explicit failure counts as a decline.

use catalog::Language;
use i18n::terminal;
use model::{CardApproval, CardResponse, CardTransaction, DeclineCause};
use money::{Currency, Money};
use serde_json::Value;

use super::message::{amount, flag, list, rows, text};
use super::terminal::TerminalError;

pub(super) fn check_success(body: &Value, language: Language) -> Result<(), TerminalError> {
    match body["Response"]["Result"].as_str() {
        Some("Success") => Ok(()),
        Some("Failure") => Err(TerminalError::Refused(failure_reason(body, language))),
        _ => Err(TerminalError::InvalidResponse("no result")),
    }
}

pub(super) fn error_condition(body: &Value) -> &str {
    let condition = body["Response"]["ErrorCondition"].as_str();
    condition.unwrap_or_default()
}

/// Returns the reason for a failure, preferring the terminal's own message.
pub(super) fn failure_reason(body: &Value, language: Language) -> String {
    if let Some(message) = text(&body["Response"]["AdditionalResponse"]) {
        return message;
    }

    let text = match error_condition(body) {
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

/// Converts the body of a payment response to an outcome.
pub(super) fn payment_outcome(
    body: &Value,
    currency: Currency,
    language: Language,
) -> CardResponse {
    // If only part of the amount was authorized, only that part counts.
    let result = &body["Response"]["Result"];
    if result != "Success" && result != "Partial" {
        return failure_outcome(body, language);
    }

    let reason = match payment_approval(body, currency) {
        Some(approval) if approval.amount.minor() > 0 => {
            let approval = Box::new(approval);
            return CardResponse::Approved { approval };
        }
        // Accepting a zero or negative amount would pay nothing or increase the balance due.
        Some(CardApproval { amount, .. }) => terminal::Approved { amount }.localize(language),
        None => terminal::APPROVED_WITHOUT_AMOUNT
            .localize(language)
            .to_owned(),
    };
    CardResponse::Unknown { reason }
}

/// Converts the body of the response to a reversal of `amount` of the transaction `original` to an outcome.
pub(super) fn reversal_outcome(
    body: &Value,
    amount: Money,
    original: &CardTransaction,
    language: Language,
) -> CardResponse {
    if body["Response"]["Result"] != "Success" {
        return failure_outcome(body, language);
    }

    let transaction = transaction(body).unwrap_or_else(|| original.clone());
    let approval = Box::new(approval_with_slips(body, amount, transaction));
    CardResponse::Approved { approval }
}

fn failure_outcome(body: &Value, language: Language) -> CardResponse {
    if body["Response"]["Result"] != "Failure" {
        let reason = terminal::UNEXPECTED_RESPONSE.localize(language).to_owned();
        return CardResponse::Unknown { reason };
    }

    let reason = failure_reason(body, language);
    if error_condition(body) == "InProgress" {
        CardResponse::Unknown { reason }
    } else {
        let card_faults = ["Refusal", "InvalidCard", "PaymentRestriction", "WrongPIN"];
        let cause = if card_faults.contains(&error_condition(body)) {
            DeclineCause::Issuer
        } else {
            DeclineCause::Other
        };
        CardResponse::Declined { reason, cause }
    }
}

fn transaction(body: &Value) -> Option<CardTransaction> {
    let transaction = &body["POIData"]["POITransactionID"];
    Some(CardTransaction {
        id: text(&transaction["TransactionID"])?,
        time: text(&transaction["TimeStamp"]).unwrap_or_default(),
    })
}

fn payment_approval(body: &Value, currency: Currency) -> Option<CardApproval> {
    let result = &body["PaymentResult"];
    let amounts = &result["AmountsResp"];
    let authorized = amount(&amounts["AuthorizedAmount"], currency)?;
    let card = &result["PaymentInstrumentData"]["CardData"];
    let masked = text(&card["MaskedPan"]).or_else(|| text(&card["MaskedPAN"]));

    // The flag defaults to true. If it is unreadable, the payment counts toward the offline limit.
    let online = &result["OnlineFlag"];
    Some(CardApproval {
        tip: amount(&amounts["TipAmount"], currency),
        cash_back: amount(&amounts["CashBackAmount"], currency),
        brand: text(&card["PaymentBrand"]),
        last_four: masked.as_deref().and_then(last_four),
        token: text(&card["PaymentToken"]["TokenValue"]),
        approval_code: text(&result["PaymentAcquirerData"]["ApprovalCode"]),
        offline: !online.is_null() && flag(online) != Some(true),
        ..approval_with_slips(body, authorized, transaction(body)?)
    })
}

fn approval_with_slips(body: &Value, amount: Money, transaction: CardTransaction) -> CardApproval {
    let slips = list(&body["PaymentReceipt"]);
    let find = |kind: &str| slips.iter().find(|slip| slip["DocumentQualifier"] == kind);
    let needs_signature = |slip: &Value| flag(&slip["RequiredSignatureFlag"]) == Some(true);

    // Some terminals do not call the store's copy `CashierReceipt`, so fall back to any slip other than the
    // customer's.
    let other = slips
        .iter()
        .find(|slip| slip["DocumentQualifier"] != "CustomerReceipt");
    CardApproval {
        slip: find("CashierReceipt")
            .or(other)
            .map(rows)
            .unwrap_or_default(),
        customer_slip: find("CustomerReceipt").map(rows).unwrap_or_default(),
        signature: slips.iter().any(needs_signature),
        ..CardApproval::new(amount, transaction)
    }
}

/// Returns the last four digits of a masked card number. Any other digits that the terminal left unmasked are
/// discarded.
fn last_four(masked: &str) -> Option<String> {
    let digits: Vec<char> = masked.chars().filter(char::is_ascii_digit).collect();
    digits.last_chunk::<4>().map(String::from_iter)
}
