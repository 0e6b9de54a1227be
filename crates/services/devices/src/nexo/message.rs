//! The messages exchanged between a lane and its card terminal, in the JSON form of the nexo Retailer
//! protocol 3.1.
//!
//! Only the fields that a lane uses are declared, and all others are ignored. No message here can hold a full
//! card number, because the terminal masks it before sending.
//!
//! Source: nexo standards, Sale to POI Protocol Specifications 3.1, and its JSON schema.

use serde::{Deserialize, Serialize};

/// The protocol version that the lane uses.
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
    /// The id that matches a response to its request. It has at most ten characters.
    #[serde(rename = "ServiceID", skip_serializing_if = "Option::is_none")]
    pub service_id: Option<String>,
    /// The id that matches a response to a device request from the terminal.
    #[serde(rename = "DeviceID", default, skip_serializing_if = "Option::is_none")]
    pub device_id: Option<String>,
    #[serde(rename = "SaleID")]
    pub sale_id: String,
    #[serde(rename = "POIID")]
    pub poi_id: String,
}

/// A request, consisting of a header and exactly one body.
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
    /// A request to print a document. Only terminals send it.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub print_request: Option<PrintRequest>,
}

#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
#[serde(rename_all = "PascalCase")]
pub struct TerminalResponse {
    pub message_header: Header,
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub login_response: Option<SimpleResponse>,
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub payment_response: Option<PaymentResponse>,
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub reversal_response: Option<SimpleResponse>,
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub transaction_status_response: Option<StatusResponse>,
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub diagnosis_response: Option<DiagnosisResponse>,
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub display_response: Option<DisplayResponse>,
    /// The response to a terminal's print request. Only the lane sends it.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub print_response: Option<PrintResponse>,
}

impl TerminalResponse {
    /// Returns a response with a header and no body.
    pub fn empty(message_header: Header) -> TerminalResponse {
        TerminalResponse {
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

/// The top-level message on the wire.
#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
pub enum TerminalMessage {
    #[serde(rename = "SaleToPOIRequest")]
    Request(Box<TerminalRequest>),
    #[serde(rename = "SaleToPOIResponse")]
    Response(Box<TerminalResponse>),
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
    /// Extra data for which the protocol has no field, as `name=value`.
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
    /// Whether the payment must be authorized online by the acquirer.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub force_online_flag: Option<bool>,
}

#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
#[serde(rename_all = "PascalCase")]
pub struct AmountsReq {
    pub currency: String,
    /// The amount including any tip.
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
    /// The id of the terminal that processed the transaction, if it is not the terminal receiving this
    /// request.
    #[serde(rename = "POIID", default, skip_serializing_if = "Option::is_none")]
    pub poi_id: Option<String>,
    #[serde(rename = "POITransactionID")]
    pub poi_transaction_id: TransactionId,
    /// Whether to reuse the card data from the original transaction. Defaults to true.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub reuse_card_data_flag: Option<bool>,
}

/// A reference to an earlier request.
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
    /// Whether the sender expects a response. Defaults to true.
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

/// A document to print. It has the fields of a [`PaymentReceipt`], plus the response mode.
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
    /// Returns the display text as a single line, preferring the output meant for the cashier.
    pub fn prompt_text(&self) -> Option<String> {
        const CHARS_MAX: usize = 160;
        let outputs = self.display_output.iter();
        let output =
            outputs.min_by_key(|output| output.device.as_deref() != Some("CashierDisplay"))?;
        let rows = output.output_content.output_text.iter();
        let text = rows
            .flat_map(|row| row.text.split_whitespace())
            .collect::<Vec<_>>()
            .join(" ");
        (!text.is_empty() && !catalog::contains_card_data(&text))
            .then(|| text.chars().take(CHARS_MAX).collect())
    }

    /// Returns the acknowledgment to send, if the terminal expects one.
    pub fn build_acknowledgment(&self, request_header: &Header) -> Option<TerminalResponse> {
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
            ..request_header.clone()
        };
        (!output_result.is_empty()).then(|| TerminalResponse {
            display_response: Some(DisplayResponse { output_result }),
            ..TerminalResponse::empty(header)
        })
    }
}

impl PrintRequest {
    /// Returns the acknowledgment to send, if the terminal expects one.
    pub fn build_acknowledgment(&self, request_header: &Header) -> Option<TerminalResponse> {
        let output = &self.print_output;
        let header = Header {
            message_type: "Response".to_owned(),
            ..request_header.clone()
        };
        let body = PrintResponse {
            document_qualifier: output.document_qualifier.clone(),
            response: Response::success(),
        };
        (output.response_mode != "NotRequired").then(|| TerminalResponse {
            print_response: Some(body),
            ..TerminalResponse::empty(header)
        })
    }
}

impl PrintOutput {
    pub fn into_receipt(self) -> Option<PaymentReceipt> {
        Some(PaymentReceipt {
            document_qualifier: self.document_qualifier,
            required_signature_flag: self.required_signature_flag,
            output_content: self.output_content?,
        })
    }
}

/// The result of a request: `Success`, `Partial` or `Failure`.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "PascalCase")]
pub struct Response {
    pub result: String,
    /// The cause of a failure, such as `Refusal`, `NotFound`, `InProgress`, `Cancel` or `UnreachableHost`.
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

/// A response body that contains only the result.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "PascalCase")]
pub struct SimpleResponse {
    pub response: Response,
}

#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "PascalCase")]
pub struct DisplayResponse {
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

/// A slip that the terminal supplies for printing.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "PascalCase")]
pub struct PaymentReceipt {
    /// The kind of slip, such as `CashierReceipt` or `CustomerReceipt`.
    pub document_qualifier: String,
    /// Whether the cardholder must sign the slip.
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
    /// The authorized amounts, or `None` if nothing was authorized.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub amounts_resp: Option<AmountsResp>,
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub payment_instrument_data: Option<InstrumentData>,
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub payment_acquirer_data: Option<AcquirerData>,
    /// Whether the payment was authorized online.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub online_flag: Option<bool>,
}

#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
#[serde(rename_all = "PascalCase")]
pub struct AmountsResp {
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub currency: Option<String>,
    /// The amount including any tip and cash back.
    pub authorized_amount: serde_json::Number,
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub cash_back_amount: Option<serde_json::Number>,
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
    pub repeated_message_response: Option<RepeatedMessage>,
}

#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
#[serde(rename_all = "PascalCase")]
pub struct RepeatedMessage {
    pub message_header: Header,
    pub repeated_response_message_body: RepeatedBody,
}

#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
#[serde(rename_all = "PascalCase")]
pub struct RepeatedBody {
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub payment_response: Option<PaymentResponse>,
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub reversal_response: Option<SimpleResponse>,
}
