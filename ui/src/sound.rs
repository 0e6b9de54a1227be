//! Four short feedback tones, played through the system's audio player. A register without a player is
//! silent.

use std::io::Write;
use std::process::{Command, Stdio};
use std::sync::mpsc::{SyncSender, sync_channel};
use std::thread;

use crate::message::Sound;

const SAMPLE_RATE_HZ: u32 = 16_000;
/// The maximum number of queued tones. Any more would play too late to be useful.
const QUEUED_TONES_MAX: usize = 2;

/// Plays tones on a background thread.
pub struct Speaker(Option<SyncSender<Sound>>);

impl Speaker {
    /// Returns a speaker that plays nothing, for tests and screenshots.
    pub fn silent() -> Speaker {
        Speaker(None)
    }

    pub fn start() -> Speaker {
        let (sender, tones) = sync_channel(QUEUED_TONES_MAX);
        let player = thread::Builder::new().name("speaker".to_owned());
        let started = player.spawn(move || {
            for tone in tones {
                if play(&samples(tone)).is_err() {
                    return;
                }
            }
        });
        Speaker(started.is_ok().then_some(sender))
    }

    /// Queues a tone. It is dropped if the queue is full or the player has failed.
    pub fn play(&self, sound: Sound) {
        if let Some(sender) = &self.0 {
            let _ = sender.try_send(sound);
        }
    }
}

fn play(samples: &[u8]) -> std::io::Result<()> {
    let mut player = Command::new("aplay")
        .args([
            "-q",
            "-t",
            "raw",
            "-f",
            "U8",
            "-c",
            "1",
            "-r",
            &SAMPLE_RATE_HZ.to_string(),
        ])
        .stdin(Stdio::piped())
        .stdout(Stdio::null())
        .stderr(Stdio::null())
        .spawn()?;
    if let Some(mut input) = player.stdin.take() {
        input.write_all(samples)?;
    }
    player.wait().map(drop)
}

/// Returns the frequency in hertz and the duration in milliseconds of each note. A frequency of 0 is a pause.
fn notes(sound: Sound) -> &'static [(u32, u32)] {
    match sound {
        Sound::Sold => &[(1760, 60)],
        Sound::Refused => &[(220, 180), (0, 60), (220, 240)],
        Sound::Prompt => &[(660, 90), (990, 130)],
        Sound::Stop => &[(880, 200), (440, 200), (880, 200), (440, 200)],
    }
}

fn samples(sound: Sound) -> Vec<u8> {
    let mut samples = Vec::new();
    for (hertz, ms) in notes(sound) {
        let count = SAMPLE_RATE_HZ * ms / 1000;
        samples.extend((0..count).map(|at| {
            // Fade in and out to avoid clicks.
            let edge =
                at.min(count - at).min(SAMPLE_RATE_HZ / 200) as f32 / (SAMPLE_RATE_HZ / 200) as f32;
            let angle = at as f32 * *hertz as f32 * std::f32::consts::TAU / SAMPLE_RATE_HZ as f32;
            (128.0 + 90.0 * edge * angle.sin()) as u8
        }));
    }
    samples
}

#[cfg(test)]
mod tests {
    use itertools::Itertools;

    use super::*;

    #[test]
    fn all_tones_are_distinct() {
        let all = [Sound::Sold, Sound::Refused, Sound::Prompt, Sound::Stop].map(samples);
        assert!(
            all.iter().all(|one| one.len() > 500),
            "the tone is long enough to hear"
        );
        assert!(all.iter().map(Vec::len).all_unique());
    }
}
