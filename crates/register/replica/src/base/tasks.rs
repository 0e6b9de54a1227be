//! Groups of background tasks.

use std::sync::Arc;

use parking_lot::Mutex;
use providers::AbortHandle;

/// The background tasks that run until the lane closes. Clones share the list.
#[derive(Clone, Default)]
pub struct Tasks {
    handles: Arc<Mutex<Vec<AbortHandle>>>,
    parent: Option<Box<Tasks>>,
}

impl Tasks {
    #[track_caller]
    pub fn spawn(&mut self, task: impl Future<Output = ()> + Send + 'static) {
        let handle = providers::spawn(Box::pin(task)).abort_handle();
        if let Some(parent) = &self.parent {
            parent.handles.lock().push(handle.clone());
        }
        self.handles.lock().push(handle);
    }

    /// Returns a group whose tasks can be aborted separately, and are also aborted with this group's.
    pub fn subgroup(&self) -> Tasks {
        Tasks {
            handles: Arc::default(),
            parent: Some(Box::new(self.clone())),
        }
    }

    pub fn abort_all(&self) {
        self.handles.lock().iter().for_each(AbortHandle::abort);
    }
}
