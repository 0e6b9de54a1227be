//! Fixed replies to the Backup screen.

use api::{BackupReply, BackupRequest, BackupStatus, QueryReply, RecoveryKeyText};

pub fn key() -> RecoveryKeyText {
    RecoveryKeyText("W3RF-7KQ2-M9XD-4HBT-ZC6N-8MWA-G5QE".to_owned())
}

pub fn reply(request: BackupRequest) -> QueryReply {
    QueryReply::Backup(match request {
        BackupRequest::ShowKey | BackupRequest::ReplaceKey => BackupReply::Key(key()),
        _ => BackupReply::Status(BackupStatus {
            drives: vec!["/media/usb-4A1F-09C2".to_owned()],
            ..BackupStatus::default()
        }),
    })
}
