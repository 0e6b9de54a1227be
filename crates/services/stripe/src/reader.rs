//! A Stripe reader as a lane's card terminal.

use std::sync::Arc;

use cards::{CardTerminal, DeliveryState, TerminalPreferences};
use futures::future::{BoxFuture, ready};
use i18n::{Language, terminal};
use model::{CardOperation, CardRequest, CardResponse, DeclineCause};
use parking_lot::Mutex;

use crate::api::{Api, ApiError};
use crate::objects::ReaderState;
use crate::payment::Payment;
use crate::refund::Refunding;

const ROUTE_PREFIX: &str = "stripe:";

#[derive(Clone)]
pub(crate) struct Reader {
    pub api: Api,
    pub id: String,
    name: String,
    /// The reference of the last request that the cashier has canceled.
    aborted: Arc<Mutex<String>>,
}

/// Whether `text` is the id of a kind of object, and can therefore be put into a path.
pub(crate) fn is_id(text: &str, prefix: &str) -> bool {
    text.starts_with(prefix) && text.chars().all(|c| c.is_ascii_alphanumeric() || c == '_')
}

impl Reader {
    pub fn new(api: Api, id: &str, name: &str) -> Reader {
        Reader {
            api,
            id: id.to_owned(),
            name: name.to_owned(),
            aborted: Arc::default(),
        }
    }

    pub fn path(&self) -> String {
        format!("terminal/readers/{}", self.id)
    }

    pub async fn state(&self) -> Result<ReaderState, ApiError> {
        self.api.get(&self.path(), &[]).await
    }

    pub fn is_aborted(&self, request: &CardRequest) -> bool {
        *self.aborted.lock() == request.reference
    }

    /// Returns the reader that a request was made for, unless that is another provider's terminal.
    fn reader_of(&self, request: &CardRequest) -> Option<Reader> {
        let Some(route) = &request.route else {
            return Some(self.clone());
        };
        let id = route
            .strip_prefix(ROUTE_PREFIX)
            .filter(|id| is_id(id, "tmr_"))?;
        Some(Reader {
            id: id.to_owned(),
            ..self.clone()
        })
    }

    async fn execute(
        &self,
        request: &CardRequest,
        delivery: DeliveryState,
        style: TerminalPreferences,
    ) -> CardResponse {
        let language = style.language;
        let Some(reader) = &self.reader_of(request) else {
            let reason = terminal::UNKNOWN_READER.localize(language).to_owned();
            return match delivery {
                DeliveryState::NotSent => CardResponse::Declined {
                    reason,
                    cause: DeclineCause::Other,
                },
                DeliveryState::MaybeSent | DeliveryState::Owed | DeliveryState::OnHold => {
                    CardResponse::Unknown { reason }
                }
            };
        };

        let refund = |original: &model::CardTransaction, amount| Refunding {
            api: &self.api,
            request,
            intent: original.original_id(),
            amount,
            language,
        };
        match (&request.operation, delivery) {
            (CardOperation::Pay { .. }, DeliveryState::NotSent) => {
                Payment {
                    reader,
                    request,
                    language,
                }
                .collect(style.prompt_for_tip)
                .await
            }
            (CardOperation::Pay { .. }, _) => {
                Payment {
                    reader,
                    request,
                    language,
                }
                .recover()
                .await
            }
            (
                CardOperation::Refund { original, .. } | CardOperation::Reverse { original, .. },
                _,
            ) => {
                refund(original, request.operation.total())
                    .execute(delivery)
                    .await
            }
            (CardOperation::Reject { card, .. }, _) => {
                refund(&card.approval.transaction, card.approval.amount)
                    .execute(delivery)
                    .await
            }
        }
    }
}

impl CardTerminal for Reader {
    fn name(&self) -> &str {
        &self.name
    }

    fn route(&self) -> String {
        format!("{ROUTE_PREFIX}{}", self.id)
    }

    fn check(&self, _: u64, language: Language) -> BoxFuture<'static, Result<(), String>> {
        let reader = self.clone();
        Box::pin(async move {
            let state = reader
                .state()
                .await
                .map_err(|error| error.localize(language))?;
            if state.status.as_deref() == Some("offline") {
                return Err(terminal::UNREACHABLE.localize(language).to_owned());
            }
            Ok(())
        })
    }

    fn is_reachable(&self, now_ms: u64) -> BoxFuture<'static, bool> {
        let checked = self.check(now_ms, Language::English);
        Box::pin(async move { checked.await.is_ok() })
    }

    fn create_intent(
        &self,
        request: &CardRequest,
        language: Language,
    ) -> BoxFuture<'static, Result<Option<String>, CardResponse>> {
        let (reader, request) = (self.clone(), request.clone());
        Box::pin(async move {
            if !matches!(request.operation, CardOperation::Pay { .. }) {
                return Ok(None);
            }

            // If the response is lost, an intent remains that no reader will ever see.
            let payment = Payment {
                reader: &reader,
                request: &request,
                language,
            };
            let created = payment.create_intent().await;
            created
                .map(Some)
                .map_err(|error| error.to_decline(language))
        })
    }

    fn send_request(
        &self,
        request: &CardRequest,
        delivery: DeliveryState,
        style: TerminalPreferences,
    ) -> BoxFuture<'static, CardResponse> {
        let (reader, request) = (self.clone(), request.clone());
        Box::pin(async move { reader.execute(&request, delivery, style).await })
    }

    fn show_text(&self, _: Vec<String>) -> BoxFuture<'static, bool> {
        Box::pin(ready(false))
    }

    fn abort_request(&self, request: &CardRequest) {
        self.aborted.lock().clone_from(&request.reference);
    }
}
