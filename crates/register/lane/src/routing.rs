//! Hands each request to its service. Every front end comes through here, so that none can skip a check.

use api::request::Routed;
use api::{LaneProblem, Query, QueryReply, Request, Sender};
use futures::future::BoxFuture;

use crate::Lane;
use crate::access::{Caller, Origin};
use crate::shared::Answer;

impl Lane {
    /// Answers a request if its sender may make it.
    pub async fn ask<R: Request>(&self, origin: Origin, request: R) -> Answer<R::Reply> {
        let reply = self.answer(origin, request.into()).await?;
        Ok(R::take_reply(reply).expect("a handler returns the reply to its own request"))
    }

    /// Like [`Lane::ask`], for a request whose type is known only at run time.
    pub fn answer(&self, origin: Origin, query: Query) -> BoxFuture<'_, Answer<QueryReply>> {
        Box::pin(async move {
            let access = query.access();
            let caller = self.access.admit(origin, access)?;
            let form = match &caller {
                Caller::Browser(form) if !access.allows(Sender::Page) => form,
                _ => return self.serve(&caller, query).await,
            };

            let submission = async {
                if access.allows(Sender::ApprovedForm) {
                    let summary = self.summary_of(&query, &form.summary);
                    self.access
                        .require_office_approval(form, &summary, &query)?;
                }
                self.serve(&caller, query).await
            };
            let reply = self.access.once(form, submission).await?;
            reply.ok_or(LaneProblem::Repeated)
        })
    }

    /// Returns the sentence that a manager approves. It names a head office, which a code does not show.
    fn summary_of(&self, query: &Query, summary: &str) -> String {
        let Query::Enroll { code, .. } = query else {
            return summary.to_owned();
        };

        let url = self.decisions.hq_connector.url_in(code.trim());
        format!("{summary}: {:.200}", url.as_ref().unwrap_or(code))
    }

    async fn serve(&self, caller: &Caller, query: Query) -> Answer<QueryReply> {
        match query.route() {
            Routed::Items(call) => call.serve(&*self.items, caller).await,
            Routed::Checkout(call) => call.serve(&*self.checkout, caller).await,
            Routed::Approvals(call) => call.serve(&*self.checkout, caller).await,
            Routed::Customers(call) => call.serve(&*self.customers, caller).await,
            Routed::Directory(call) => call.serve(&*self.customers, caller).await,
            Routed::Receipts(call) => call.serve(&*self.receipts, caller).await,
            Routed::Invoicing(call) => call.serve(&*self.receipts, caller).await,
            Routed::Reports(call) => call.serve(&*self.reports, caller).await,
            Routed::Stock(call) => call.serve(&*self.stock, caller).await,
            Routed::Changes(call) => call.serve(&*self.changes, caller).await,
            Routed::Staff(call) => call.serve(&*self.changes, caller).await,
            Routed::Decisions(call) => call.serve(&*self.decisions, caller).await,
            Routed::Backups(call) => call.serve(&*self.backups, caller).await,
            Routed::Sessions(call) => call.serve(&*self.access, caller).await,
            Routed::Devices(_) | Routed::Setup(_) | Routed::Machine(_) => Err(
                LaneProblem::invalid("Only the program that hosts the lane answers this request."),
            ),
        }
    }
}
