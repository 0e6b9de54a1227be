//! The types and the macro with which requests are declared.

use admin::Permit;

use crate::{Query, QueryReply};

/// A way in which a request can arrive.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Sender {
    /// The register's window, on behalf of whoever is signed in there.
    Window,
    /// The lane's HTTP API, on behalf of that same employee, a manager or a program.
    Api,
    /// A page of the back office.
    Page,
    /// Like `Page`, but a form that is sent again gets [`crate::LaneProblem::Repeated`] and changes nothing.
    Form,
    /// Like `Form`, once a manager has approved it at a register.
    ApprovedForm,
    /// An operator at head office who is not limited to a region.
    ChainOperator,
}

/// The conditions under which a request is answered.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct Access {
    pub permit: Permit,
    pub senders: &'static [Sender],
}

impl Access {
    pub fn allows(&self, sender: Sender) -> bool {
        self.senders.contains(&sender)
    }
}

/// A request whose reply has a known type.
pub trait Request: Into<Query> + Send + 'static {
    type Reply;

    /// Returns `None` for the reply to a different request.
    fn take_reply(reply: QueryReply) -> Option<Self::Reply>;
}

/// Declares groups of requests. Each request becomes a struct, a variant of [`Query`] and of [`QueryReply`], and a
/// method of its group's `Handler`. A permit may depend on the request's fields.
macro_rules! requests {
    ($(
        $(#[$group_doc:meta])*
        mod $module:ident as $group:ident {$(
            $(#[$doc:meta])*
            fn $method:ident: $name:ident $({ $($field:ident: $type:ty),* })? -> $reply:ty,
                $permit:expr, [$($sender:ident),*];
        )*}
    )*) => {
        /// Any request, in the form in which it is sent.
        #[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
        #[derive(strum::IntoStaticStr, strum::VariantNames)]
        #[serde(rename_all = "kebab-case", deny_unknown_fields)]
        #[strum(serialize_all = "kebab-case")]
        pub enum Query {
            $($( $(#[$doc])* $name $({ $($field: $type),* })?, )*)*
        }

        /// The reply to the [`Query`] of the same name.
        #[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
        #[serde(rename_all = "kebab-case")]
        pub enum QueryReply {
            $($( $name($reply), )*)*
        }

        /// A query that has been assigned to its group.
        pub enum Routed {
            $( $group($module::Call), )*
        }

        impl Query {
            pub fn access(&self) -> Access {
                match self {$($(
                    Query::$name $({ $($field),* })? => {
                        $($( let _ = $field; )*)?
                        Access { permit: $permit, senders: &[$(Sender::$sender),*] }
                    }
                )*)*}
            }

            pub fn route(self) -> Routed {
                match self {$($(
                    Query::$name $({ $($field),* })? => {
                        Routed::$group($module::Call::$name $({ $($field),* })?)
                    }
                )*)*}
            }
        }

        $($(
            $(#[$doc])*
            pub struct $name { $($(pub $field: $type),*)? }

            impl From<$name> for Query {
                fn from($name { $($($field),*)? }: $name) -> Query {
                    Query::$name $({ $($field),* })?
                }
            }

            impl Request for $name {
                type Reply = $reply;

                fn take_reply(reply: QueryReply) -> Option<$reply> {
                    let QueryReply::$name(reply) = reply else { return None };
                    Some(reply)
                }
            }
        )*)*

        $(
            $(#[$group_doc])*
            pub mod $module {
                use super::*;

                /// Answers the group's requests, after their [`Access`] has been checked.
                pub trait Handler: Sync {
                    type Caller: Sync;
                    type Error;

                    $(
                        $(#[$doc])*
                        fn $method(&self, caller: &Self::Caller $($(, $field: $type)*)?)
                            -> impl Future<Output = Result<$reply, Self::Error>> + Send;
                    )*
                }

                /// One of the group's requests.
                pub enum Call {
                    $( $name $({ $($field: $type),* })?, )*
                }

                impl Call {
                    pub async fn serve<H: Handler>(
                        self,
                        handler: &H,
                        caller: &H::Caller,
                    ) -> Result<QueryReply, H::Error> {
                        match self {$(
                            Call::$name $({ $($field),* })? => {
                                let reply = Box::pin(handler.$method(caller $($(, $field)*)?));
                                reply.await.map(QueryReply::$name)
                            }
                        )*}
                    }
                }
            }
        )*
    };
}
pub(crate) use requests;
