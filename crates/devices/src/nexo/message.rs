//! The messages between a lane and its card terminal: nexo Retailer protocol 3.1, JSON form.
//!
//! Only the fields that a lane writes and reads are named here; the rest is ignored. Source: nexo standards,
//! Sale to POI Protocol Specifications 3.1, and its JSON schema. No message here can hold a whole card number:
//! the terminal masks it before it sends it.

use serde::{Deserialize, Serialize};

/// The version this lane speaks.
pub(crate) const PROTOCOL_VERSION: &str = "3.1";

#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub enum Category {
    Login,
    Payment,
    Reversal,
    TransactionStatus,
    Diagnosis,
    Abort,
    Display,
    /// A print request from the terminal.
    Print,
    /// Other requests from the terminal, which are ignored.
    #[serde(other)]
    Other,
}

#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "PascalCase")]
pub struct Header {
    #[serde(skip_serializing_if = "Option::is_none")]
    pub protocol_version: Option<String>,
    pub message_class: String,
    pub message_category: Category,
    pub message_type: String,
    /// Identifies a request and its answer; at most ten characters.
    #[serde(rename = "ServiceID", skip_serializing_if = "Option::is_none")]
    pub service_id: Option<String>,
    /// Identifies a request from the terminal to a device, and its answer.
    #[serde(rename = "DeviceID", default, skip_serializing_if = "Option::is_none")]
    pub device_id: Option<String>,
    #[serde(rename = "SaleID")]
    pub sale_id: String,
    #[serde(rename = "POIID")]
    pub poi_id: String,
}

/// What a lane sends: exactly one body beside the header.
#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
#[serde(rename_all = "PascalCase")]
pub struct TerminalRequest {
    pub message_header: Header,
    #[serde(skip_serializing_if = "Option::is_none")]
    pub login_request: Option<LoginRequest>,
    #[serde(skip_serializing_if = "Option::is_none")]
    pub payment_request: Option<PaymentRequest>,
    #[serde(skip_serializing_if = "Option::is_none")]
    pub reversal_request: Option<ReversalRequest>,
    #[serde(skip_serializing_if = "Option::is_none")]
    pub transaction_status_request: Option<StatusRequest>,
    #[serde(skip_serializing_if = "Option::is_none")]
    pub diagnosis_request: Option<DiagnosisRequest>,
    #[serde(skip_serializing_if = "Option::is_none")]
    pub abort_request: Option<AbortRequest>,
    #[serde(skip_serializing_if = "Option::is_none")]
    pub display_request: Option<DisplayRequest>,
    /// Only sent by terminals.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub print_request: Option<PrintRequest>,
}

#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
#[serde(rename_all = "PascalCase")]
pub struct TerminalAnswer {
    pub message_header: Header,
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub login_response: Option<Plain>,
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub payment_response: Option<PaymentResponse>,
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub reversal_response: Option<Plain>,
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub transaction_status_response: Option<StatusResponse>,
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub diagnosis_response: Option<DiagnosisResponse>,
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub display_response: Option<Outputs>,
    /// Only sent to terminals.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub print_response: Option<PrintResponse>,
}

impl TerminalAnswer {
    /// An empty answer.
    pub fn empty(message_header: Header) -> TerminalAnswer {
        TerminalAnswer {
            message_header,
            login_response: None,
            payment_response: None,
            reversal_response: None,
            transaction_status_response: None,
            diagnosis_response: None,
            display_response: None,
            print_response: None,
        }
    }
}

/// A message as it is sent.
#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
pub enum TerminalMessage {
    #[serde(rename = "SaleToPOIRequest")]
    Request(Box<TerminalRequest>),
    #[serde(rename = "SaleToPOIResponse")]
    Answer(Box<TerminalAnswer>),
}

#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "PascalCase")]
pub struct LoginRequest {
    pub date_time: String,
    pub operator_language: String,
    pub sale_software: SaleSoftware,
}

#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "PascalCase")]
pub struct SaleSoftware {
    #[serde(rename = "ManufacturerID")]
    pub manufacturer_id: String,
    pub application_name: String,
    pub software_version: String,
    pub certification_code: String,
}

#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "PascalCase")]
pub struct TransactionId {
    #[serde(rename = "TransactionID")]
    pub transaction_id: String,
    pub time_stamp: String,
}

#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "PascalCase")]
pub struct SaleData {
    #[serde(rename = "SaleTransactionID")]
    pub sale_transaction_id: TransactionId,
    /// Data that the protocol has no field for, as `name=value`.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub sale_to_acquirer_data: Option<String>,
}

#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
#[serde(rename_all = "PascalCase")]
pub struct PaymentRequest {
    pub sale_data: SaleData,
    pub payment_transaction: PaymentTransaction,
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub payment_data: Option<PaymentData>,
}

#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
#[serde(rename_all = "PascalCase")]
pub struct PaymentTransaction {
    pub amounts_req: AmountsReq,
    #[serde(
        rename = "OriginalPOITransaction",
        default,
        skip_serializing_if = "Option::is_none"
    )]
    pub original_poi_transaction: Option<OriginalPoiTransaction>,
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub transaction_conditions: Option<TransactionConditions>,
}

#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "PascalCase")]
pub struct TransactionConditions {
    /// The acquirer must be asked.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub force_online_flag: Option<bool>,
}

#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
#[serde(rename_all = "PascalCase")]
pub struct AmountsReq {
    pub currency: String,
    /// The tip included.
    pub requested_amount: serde_json::Number,
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub tip_amount: Option<serde_json::Number>,
}

#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "PascalCase")]
pub struct PaymentData {
    /// `Normal` or `Refund`.
    pub payment_type: String,
}

#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "PascalCase")]
pub struct ReversalRequest {
    #[serde(rename = "OriginalPOITransaction")]
    pub original_poi_transaction: OriginalPoiTransaction,
    pub reversal_reason: String,
}

#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "PascalCase")]
pub struct OriginalPoiTransaction {
    /// The terminal that has the transaction, if it is another one.
    #[serde(rename = "POIID", default, skip_serializing_if = "Option::is_none")]
    pub poi_id: Option<String>,
    #[serde(rename = "POITransactionID")]
    pub poi_transaction_id: TransactionId,
    /// Whether to use the card that the terminal read then; true if left out.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub reuse_card_data_flag: Option<bool>,
}

/// Refers to an earlier request.
#[derive(Clone, Debug, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize)]
#[serde(rename_all = "PascalCase")]
pub struct MessageReference {
    pub message_category: String,
    #[serde(rename = "SaleID")]
    pub sale_id: String,
    #[serde(rename = "ServiceID")]
    pub service_id: String,
}

#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "PascalCase")]
pub struct StatusRequest {
    pub message_reference: MessageReference,
}

#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "PascalCase")]
pub struct DiagnosisRequest {
    /// Whether to check which acquirers can be reached.
    pub host_diagnosis_flag: bool,
}

#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "PascalCase")]
pub struct DiagnosisResponse {
    pub response: Response,
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub host_status: Vec<HostStatus>,
}

#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "PascalCase")]
pub struct HostStatus {
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub is_reachable_flag: Option<bool>,
}

#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "PascalCase")]
pub struct AbortRequest {
    pub message_reference: MessageReference,
    pub abort_reason: String,
}

#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "PascalCase")]
pub struct DisplayRequest {
    pub display_output: Vec<Output>,
}

#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "PascalCase")]
pub struct Output {
    /// True if left out.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub response_required_flag: Option<bool>,
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub device: Option<String>,
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub info_qualify: Option<String>,
    pub output_content: OutputContent,
}

#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "PascalCase")]
pub struct OutputContent {
    pub output_format: String,
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub output_text: Vec<OutputText>,
}

#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "PascalCase")]
pub struct OutputText {
    pub text: String,
}

#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "PascalCase")]
pub struct PrintRequest {
    pub print_output: PrintOutput,
}

/// A paper. Its fields are those of a [`PaymentReceipt`], and whether the terminal waits for an answer.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "PascalCase")]
pub struct PrintOutput {
    #[serde(default)]
    pub document_qualifier: String,
    /// `NotRequired`, `Immediate` or `PrintEnd`.
    #[serde(default)]
    pub response_mode: String,
    #[serde(default)]
    pub required_signature_flag: bool,
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub output_content: Option<OutputContent>,
}

#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "PascalCase")]
pub struct PrintResponse {
    pub document_qualifier: String,
    pub response: Response,
}

impl DisplayRequest {
    /// Its text on one line, preferring what is meant for the cashier.
    pub fn prompt(&self) -> Option<String> {
        const CHARS_MAX: usize = 160;
        let outputs = self.display_output.iter();
        let output =
            outputs.min_by_key(|output| output.device.as_deref() != Some("CashierDisplay"))?;
        let rows = output.output_content.output_text.iter();
        let text = rows
            .flat_map(|row| row.text.split_whitespace())
            .collect::<Vec<_>>()
            .join(" ");
        (!text.is_empty() && !catalog::holds_card_data(&text))
            .then(|| text.chars().take(CHARS_MAX).collect())
    }

    /// The confirmation, if the terminal waits for one.
    pub fn shown(&self, asked: &Header) -> Option<TerminalAnswer> {
        let waiting = self
            .display_output
            .iter()
            .filter(|output| output.response_required_flag != Some(false));
        let output_result: Vec<_> = waiting
            .map(|output| OutputResult {
                device: output.device.clone(),
                info_qualify: output.info_qualify.clone(),
                response: Response::success(),
            })
            .collect();
        let header = Header {
            message_type: "Response".to_owned(),
            ..asked.clone()
        };
        (!output_result.is_empty()).then(|| TerminalAnswer {
            display_response: Some(Outputs { output_result }),
            ..TerminalAnswer::empty(header)
        })
    }
}

impl PrintRequest {
    /// Confirms that the paper was accepted; nothing if the terminal does not wait for that.
    pub fn taken(&self, asked: &Header) -> Option<TerminalAnswer> {
        let output = &self.print_output;
        let header = Header {
            message_type: "Response".to_owned(),
            ..asked.clone()
        };
        let said = PrintResponse {
            document_qualifier: output.document_qualifier.clone(),
            response: Response::success(),
        };
        (output.response_mode != "NotRequired").then(|| TerminalAnswer {
            print_response: Some(said),
            ..TerminalAnswer::empty(header)
        })
    }
}

impl PrintOutput {
    pub fn paper(self) -> Option<PaymentReceipt> {
        Some(PaymentReceipt {
            document_qualifier: self.document_qualifier,
            required_signature_flag: self.required_signature_flag,
            output_content: self.output_content?,
        })
    }
}

/// Whether something worked: `Success`, `Partial` or `Failure`.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "PascalCase")]
pub struct Response {
    pub result: String,
    /// Such as `Refusal`, `NotFound`, `InProgress`, `Cancel`, `UnreachableHost`.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub error_condition: Option<String>,
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub additional_response: Option<String>,
}

impl Response {
    pub fn success() -> Response {
        Response {
            result: "Success".to_owned(),
            error_condition: None,
            additional_response: None,
        }
    }
}

/// An answer that only says whether it worked.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "PascalCase")]
pub struct Plain {
    pub response: Response,
}

#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "PascalCase")]
pub struct Outputs {
    pub output_result: Vec<OutputResult>,
}

#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "PascalCase")]
pub struct OutputResult {
    pub device: Option<String>,
    pub info_qualify: Option<String>,
    pub response: Response,
}

#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
#[serde(rename_all = "PascalCase")]
pub struct PaymentResponse {
    pub response: Response,
    #[serde(rename = "POIData", default, skip_serializing_if = "Option::is_none")]
    pub poi_data: Option<PoiData>,
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub payment_result: Option<PaymentResult>,
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub payment_receipt: Vec<PaymentReceipt>,
}

/// What the terminal wants printed of a payment.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "PascalCase")]
pub struct PaymentReceipt {
    /// Such as `CashierReceipt` or `CustomerReceipt`.
    pub document_qualifier: String,
    /// The cardholder signs it.
    #[serde(default, skip_serializing_if = "std::ops::Not::not")]
    pub required_signature_flag: bool,
    pub output_content: OutputContent,
}

#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "PascalCase")]
pub struct PoiData {
    #[serde(rename = "POITransactionID")]
    pub poi_transaction_id: TransactionId,
}

#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
#[serde(rename_all = "PascalCase")]
pub struct PaymentResult {
    /// None if nothing was authorised.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub amounts_resp: Option<AmountsResp>,
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub payment_instrument_data: Option<InstrumentData>,
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub payment_acquirer_data: Option<AcquirerData>,
    /// Whether the acquirer was asked.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub online_flag: Option<bool>,
}

#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
#[serde(rename_all = "PascalCase")]
pub struct AmountsResp {
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub currency: Option<String>,
    /// The tip included.
    pub authorized_amount: serde_json::Number,
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub tip_amount: Option<serde_json::Number>,
}

#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "PascalCase")]
pub struct InstrumentData {
    pub payment_instrument_type: String,
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub card_data: Option<CardData>,
}

#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "PascalCase")]
pub struct CardData {
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub payment_brand: Option<String>,
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub masked_pan: Option<String>,
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub payment_token: Option<PaymentToken>,
}

#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "PascalCase")]
pub struct PaymentToken {
    pub token_value: String,
}

#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "PascalCase")]
pub struct AcquirerData {
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub approval_code: Option<String>,
}

#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
#[serde(rename_all = "PascalCase")]
pub struct StatusResponse {
    pub response: Response,
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub repeated_message_response: Option<Repeated>,
}

#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
#[serde(rename_all = "PascalCase")]
pub struct Repeated {
    pub message_header: Header,
    pub repeated_response_message_body: RepeatedBody,
}

#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
#[serde(rename_all = "PascalCase")]
pub struct RepeatedBody {
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub payment_response: Option<PaymentResponse>,
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub reversal_response: Option<Plain>,
}
