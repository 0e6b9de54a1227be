//! Detects whether a directory is on an encrypted disk. Only dm-crypt (LUKS) on Linux is recognized.

use std::fs;
use std::path::Path;

/// The maximum number of stacked block devices, such as LVM on LUKS on RAID.
const LAYERS_MAX: u32 = 8;

/// Returns whether `dir` is on an encrypted block device, or `None` if that cannot be determined, as in a
/// container.
pub fn is_encrypted(dir: &Path) -> Option<bool> {
    let mounts = fs::read_to_string("/proc/self/mountinfo").ok()?;
    let dir = dir.canonicalize().ok()?;
    let (numbers, source) = find_mount(&mounts, &dir)?;
    // Btrfs reports device numbers that belong to no block device.
    let by_name = || {
        let device = Path::new(source).canonicalize().ok()?;
        Some(Path::new("/sys/class/block").join(device.file_name()?))
    };
    let by_number = Path::new("/sys/dev/block").join(numbers);
    let device = [by_number]
        .into_iter()
        .chain(by_name())
        .find(|path| path.exists())?;
    Some(is_on_dm_crypt(&device, LAYERS_MAX))
}

/// Returns the device numbers and the source of the mount that contains `dir`. See `proc_pid_mountinfo(5)`.
fn find_mount<'a>(mountinfo: &'a str, dir: &Path) -> Option<(&'a str, &'a str)> {
    let mounts = mountinfo.lines().filter_map(|line| {
        let (mount, filesystem) = line.split_once(" - ")?;
        let mut fields = mount.split(' ');
        let numbers = fields.nth(2)?;
        let point = fields.nth(1)?.replace("\\040", " ");
        let source = filesystem.split(' ').nth(1)?;
        dir.starts_with(&point)
            .then_some((point.len(), numbers, source))
    });
    let (_, numbers, source) = mounts.max_by_key(|(length, ..)| *length)?;
    Some((numbers, source))
}

/// Whether the device with this sysfs directory is a dm-crypt device, or is built only from such devices.
fn is_on_dm_crypt(device: &Path, layers_left: u32) -> bool {
    let uuid = fs::read_to_string(device.join("dm/uuid")).unwrap_or_default();
    // dm-verity and dm-integrity share the prefix, but do not encrypt.
    if ["CRYPT-LUKS", "CRYPT-PLAIN"]
        .iter()
        .any(|prefix| uuid.starts_with(prefix))
    {
        return true;
    }
    let below = Vec::from_iter(
        fs::read_dir(device.join("slaves"))
            .into_iter()
            .flatten()
            .flatten(),
    );
    layers_left > 0
        && !below.is_empty()
        && below
            .iter()
            .all(|device| is_on_dm_crypt(&device.path(), layers_left - 1))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn finds_the_innermost_mount() {
        let mounts = "22 1 8:1 / / rw shared:1 - ext4 /dev/sda1 rw\n\
                      30 22 0:35 /@data /srv/my\\040store rw - btrfs /dev/mapper/data rw";
        let find = |dir| find_mount(mounts, Path::new(dir));
        assert_eq!(
            find("/srv/my store/lane"),
            Some(("0:35", "/dev/mapper/data"))
        );
        assert_eq!(find("/srv/my store 2"), Some(("8:1", "/dev/sda1")));
    }

    #[test]
    fn a_volume_is_encrypted_only_if_all_of_its_devices_are() {
        let volume = tempfile::tempdir().unwrap();
        let add = |name: &str, uuid: &str| {
            let dir = volume.path().join("slaves").join(name).join("dm");
            fs::create_dir_all(&dir).unwrap();
            fs::write(dir.join("uuid"), uuid).unwrap();
            is_on_dm_crypt(volume.path(), LAYERS_MAX)
        };
        assert!(!is_on_dm_crypt(volume.path(), LAYERS_MAX));
        assert!(add("dm-0", "CRYPT-LUKS2-0f3a-data"));
        assert!(!add("dm-1", "CRYPT-VERITY-77aa-root"));
    }
}
