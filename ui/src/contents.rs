//! The texts and touch targets of a frame, read from its AccessKit tree. Tests and scripts use them to operate
//! the window by label instead of by position.

use std::collections::HashMap;
use std::io;
use std::path::PathBuf;

use egui::accesskit::{Action, Role, TreeUpdate};
use serde::{Deserialize, Serialize};

/// A text or touch target on screen.
#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
pub struct ScreenElement {
    /// The text, or the name that a screen reader announces for a touch target.
    pub label: String,
    /// The contents of a field. Empty for other elements.
    #[serde(default, skip_serializing_if = "String::is_empty")]
    pub value: String,
    /// Whether the element responds to a touch.
    pub touchable: bool,
    /// The element's center, in pixels from the top left corner of the window.
    pub x: f32,
    pub y: f32,
}

/// Returns the labeled elements of a frame, in the order in which they were drawn.
pub fn elements(tree: &TreeUpdate, pixels_per_point: f32) -> Vec<ScreenElement> {
    let nodes = tree.nodes.iter().map(|(id, node)| (*id, node));
    let nodes: HashMap<_, _> = nodes.collect();
    let mut stack = Vec::from_iter(tree.tree.as_ref().map(|tree| tree.root));
    let mut elements = Vec::new();

    while let Some(id) = stack.pop() {
        let Some(node) = nodes.get(&id).filter(|node| node.role() != Role::TextRun) else {
            continue;
        };
        stack.extend(node.children().iter().rev());

        let (Some(label), Some(bounds)) = (node.label().or(node.value()), node.bounds()) else {
            continue;
        };

        elements.push(ScreenElement {
            label: label.to_owned(),
            value: node
                .label()
                .and(node.value())
                .unwrap_or_default()
                .to_owned(),
            touchable: node.role() != Role::Label && node.supports_action(Action::Click),
            x: (bounds.x0 + bounds.x1) as f32 / 2.0 * pixels_per_point,
            y: (bounds.y0 + bounds.y1) as f32 / 2.0 * pixels_per_point,
        });
    }

    elements
}

/// Returns the topmost touch target with this label. If there is none, a label that starts with `label` will
/// do.
pub fn find_target<'a>(elements: &'a [ScreenElement], label: &str) -> Option<&'a ScreenElement> {
    let targets = || elements.iter().filter(|element| element.touchable);
    let starts_with_label = |target: &&ScreenElement| {
        let rest = target.label.strip_prefix(label);
        label.chars().count() > 1
            && rest.is_some_and(|rest| !rest.starts_with(char::is_alphanumeric))
    };
    let exact = targets().rfind(|target| target.label == label);
    exact.or_else(|| targets().find(starts_with_label))
}

/// A JSON file that lists the [`ScreenElement`]s of the latest frame.
pub(crate) struct ContentsFile {
    path: PathBuf,
    written: Vec<ScreenElement>,
}

impl ContentsFile {
    pub fn new(path: PathBuf) -> ContentsFile {
        let written = Vec::new();
        ContentsFile { path, written }
    }

    pub fn update(&mut self, elements: Vec<ScreenElement>) {
        if elements != self.written {
            self.written = elements;
            if let Err(error) = self.write() {
                tracing::warn!(%error, "failed to write the contents of the screen");
            }
        }
    }

    /// Replaces the file in one step, so that a reader never sees half of it.
    fn write(&self) -> io::Result<()> {
        let temporary = self.path.with_extension("new");
        std::fs::write(&temporary, serde_json::to_vec(&self.written)?)?;
        std::fs::rename(temporary, &self.path)
    }
}
