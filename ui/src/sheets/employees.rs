//! The manager's list of employees, and the sheet that adds or edits one.

use admin::{AdminCommand, AdminRequest, EmployeeEdit};
use api::{AdminReply, EmployeeSummary, LaneProblem, Query, QueryReply};
use catalog::{RecordId, Role};
use lucide_icons::Icon;
use model::{Pin, Refusal};

use crate::sheet::{
    FieldValues, Page, PageBlock, PageTable, Sheet, SheetContext, SheetEvent, SheetField,
    TableCell, TableRow, Tone,
};
use crate::staff::role_label_id;
use crate::state::Model;

const ROLES: [(&str, Role); 3] = [
    ("cashier", Role::Cashier),
    ("supervisor", Role::Supervisor),
    ("manager", Role::Manager),
];

#[derive(Clone, Default)]
pub struct EmployeesSheet {
    employees: Vec<EmployeeSummary>,
}

impl Sheet for EmployeesSheet {
    fn page(&self, model: &Model, _: &FieldValues) -> Page {
        let rows = self.employees.iter().map(|one| {
            let status = if one.is_active {
                TableCell::from(model.localize("employee-active"))
            } else {
                TableCell::toned(model.localize("employee-inactive"), Tone::Muted)
            };
            TableRow::pickable(format!("employee-{}", one.id))
                .cell(&one.name)
                .cell(model.localize(role_label_id(one.role)))
                .cell(one.id.number().to_owned())
                .cell(status)
        });

        let table = PageTable::new(model)
            .left("employee-name", 3.0)
            .left("employee-role", 2.0)
            .left("prompt-employee", 2.0)
            .left("employee-status", 1.5);

        model
            .page("action-employees")
            .subtitle(model.localize("employee-list-hint"))
            .block(table.rows(rows))
            .button(
                model
                    .primary_button("add", "employee-add")
                    .icon(Icon::UserPlus),
            )
    }

    fn handle(&mut self, event: SheetEvent<'_>, cx: &mut SheetContext<'_>) {
        match event {
            SheetEvent::Opened | SheetEvent::Resumed => cx.query("list", Query::Employees),
            SheetEvent::Reply(_, QueryReply::Employees(all)) => self.employees = all,
            SheetEvent::Pressed("add") => cx.open(EmployeeSheet { before: None }),
            SheetEvent::Picked(row) => {
                let id = row.strip_prefix("employee-");
                let before = self
                    .employees
                    .iter()
                    .find(|one| Some(one.id.0.as_str()) == id);
                cx.open(EmployeeSheet {
                    before: before.cloned(),
                });
            }
            _ => {}
        }
    }
}

/// Adds an employee, or edits `before`.
#[derive(Clone)]
struct EmployeeSheet {
    before: Option<EmployeeSummary>,
}

/// Returns the two fields for a new PIN. Enter in the second one presses `submit`.
pub(super) fn new_pin_fields(model: &Model, is_required: bool, submit: &str) -> PageBlock {
    let hint = if is_required {
        "employee-pin-hint"
    } else {
        "employee-pin-keep-hint"
    };
    let fields = [
        SheetField::pin("pin", model.localize("employee-new-pin")).hint(model.localize(hint)),
        SheetField::pin("pin-again", model.localize("employee-pin-again")).submits(submit),
    ];
    let fields = fields.map(|field| SheetField {
        is_required,
        ..field.without_scans()
    });
    PageBlock::Fields(fields.into())
}

/// Returns the PIN from [`new_pin_fields`]. If it is weak or was not repeated exactly, shows why and clears
/// both fields, because masked text cannot be corrected.
pub(super) fn checked_new_pin(cx: &mut SheetContext<'_>) -> Option<Pin> {
    let pin = Pin(cx.text("pin").to_owned());
    let problem = match pin.check_new() {
        Err(refusal) => {
            let (message, hint) = refusal.localize(cx.model.locale());
            format!("{message} {hint}")
        }
        Ok(()) if cx.text("pin-again") == pin.0 => return Some(pin),
        Ok(()) => cx.model.localize("employee-pins-differ").to_owned(),
    };
    cx.set("pin", "");
    cx.set("pin-again", "");
    cx.set_error("pin", problem);
    None
}

impl EmployeeSheet {
    fn save(&self, cx: &mut SheetContext<'_>) {
        let keeps_pin = ["pin", "pin-again"].iter().all(|id| cx.text(id).is_empty());
        let pin = if keeps_pin { None } else { checked_new_pin(cx) };
        if pin.is_none() && !keeps_pin {
            return;
        }

        let values = cx.values();
        let edit = EmployeeEdit {
            id: self.before.as_ref().map(|before| before.id.clone()),
            name: values.string("name"),
            role: values.chosen("role", &ROLES).unwrap_or(Role::Cashier),
            is_active: values.is_on("active"),
            pin,
        };

        let request = AdminRequest::new(AdminCommand::SaveEmployee(edit));
        cx.request(
            "save",
            Query::Admin {
                request: Box::new(request),
            },
        );
    }
}

impl Sheet for EmployeeSheet {
    fn page(&self, model: &Model, values: &FieldValues) -> Page {
        let text = |id| model.localize(id);
        let roles = ROLES.map(|(value, role)| (value, text(role_label_id(role))));
        let role_hint = match values.text("role") {
            "manager" => "employee-manager-hint",
            "supervisor" => "employee-supervisor-hint",
            _ => "employee-cashier-hint",
        };

        let title = self
            .before
            .as_ref()
            .map_or(text("employee-add"), |one| &one.name);
        let active = SheetField::toggle("active", text("employee-active"))
            .hint(text("employee-active-hint"));

        Page::new(title)
            .block(
                model
                    .text_field("name", "employee-name")
                    .required()
                    .without_scans(),
            )
            .block(SheetField::choice("role", text("employee-role"), roles).hint(text(role_hint)))
            .block(new_pin_fields(model, self.before.is_none(), "save"))
            .blocks(self.before.is_some().then_some(active))
            .button(model.primary_button("save", "employee-save"))
    }

    fn handle(&mut self, event: SheetEvent<'_>, cx: &mut SheetContext<'_>) {
        match event {
            SheetEvent::Opened => {
                let before = self.before.as_ref();
                cx.set("name", before.map_or("", |one| &one.name));
                cx.choose("role", &ROLES, before.map_or(Role::Cashier, |one| one.role));
                cx.set_on("active", before.is_none_or(|one| one.is_active));
                if before.is_some() {
                    cx.focus("pin");
                }
            }
            SheetEvent::Pressed("save") => self.save(cx),
            SheetEvent::Reply(_, QueryReply::Admin(AdminReply::Saved(saved))) => {
                let Some(saved) = saved.employee else { return };

                let id = if self.before.is_some() {
                    "employee-saved"
                } else {
                    "employee-added"
                };
                let message = t!(cx.model, id, name = saved.name, id = saved.id.number());
                cx.announce(message);
                cx.close();
            }
            SheetEvent::Failed(
                _,
                LaneProblem::Refused {
                    refusal: Refusal::LastManager,
                    ..
                },
            ) => {
                cx.set("role", "manager");
                cx.set_on("active", true);
            }
            _ => {}
        }
    }
}
