//! Stores the last known addresses of peers. They are persisted and gossiped, so that lanes can find each
//! other again without multicast.

use std::collections::{BTreeMap, BTreeSet, VecDeque};
use std::time::Duration;

use ledger::{Certificate, LaneRecord};
use parking_lot::Mutex;
use providers::{PeerId, Providers, SharedClock, SharedDisk, SharedNetwork};
use wire::LaneContact;

const CONTACTS_FILE: &str = "contacts.json";
/// The maximum number of addresses stored per lane. The newest come first.
const ADDRESSES_MAX: usize = 8;
/// The maximum number of lanes stored.
const CONTACTS_MAX: usize = 256;
/// The maximum number of strangers that are stored because they announced themselves. Each is dialed every second.
const STRANGERS_MAX: usize = 16;

/// The peers that may connect.
#[derive(Default)]
struct Membership {
    /// The members according to the store's state and the journals' certificates.
    listed: BTreeSet<PeerId>,
    /// The lanes that have presented a certificate, but are not listed yet.
    introduced: BTreeMap<PeerId, Certificate>,
    /// The members when this lane joined or last ran. They stand in for the list until that includes this lane.
    remembered: BTreeSet<PeerId>,
    /// The lanes that have left the store, and when this process learned of that. This takes precedence.
    left: BTreeMap<PeerId, Duration>,
}

/// Each peer's addresses, and which peers are members.
///
/// Invariant: neither an announcement nor gossip makes a peer a member.
pub struct AddressBook {
    /// Locked during a save, because two saves would share one temporary file.
    disk: Mutex<SharedDisk>,
    network: SharedNetwork,
    clock: SharedClock,
    known: Mutex<BTreeMap<PeerId, Vec<String>>>,
    /// The peers in `known` that were first seen in an announcement and may not connect, oldest first.
    strangers: Mutex<VecDeque<PeerId>>,
    membership: Mutex<Membership>,
}

impl AddressBook {
    /// Saves contacts so that the lane can use them when it next starts.
    pub fn save_contacts(disk: &SharedDisk, contacts: &[LaneContact]) {
        let bytes = serde_json::to_vec_pretty(contacts).expect("plain data always encodes");
        if let Err(error) = storage::write_checked(disk.as_ref(), CONTACTS_FILE, &bytes) {
            tracing::warn!(%error, "failed to save peer addresses");
        }
    }

    /// Loads the saved addresses. An unreadable file is treated as empty, because addresses are only hints.
    pub fn open(providers: &Providers) -> AddressBook {
        let contacts = AddressBook {
            known: Mutex::default(),
            strangers: Mutex::default(),
            membership: Mutex::default(),
            disk: Mutex::new(providers.disk.clone()),
            network: providers.network.clone(),
            clock: providers.clock.clone(),
        };
        let saved = storage::read_checked(providers.disk.as_ref(), CONTACTS_FILE)
            .ok()
            .flatten();
        let saved = saved.and_then(|bytes| serde_json::from_slice::<Vec<LaneContact>>(&bytes).ok());
        for contact in saved.unwrap_or_default() {
            let peer = PeerId(contact.peer);
            contacts.add_addresses(&peer, &contact.addresses);
            contacts.membership.lock().remembered.insert(peer);
        }
        contacts
    }

    /// Adds addresses for a peer and returns whether any were new.
    pub fn add_addresses(&self, peer: &PeerId, addresses: &[String]) -> bool {
        if *peer == self.network.local_peer() {
            return false;
        }
        let mut known = self.known.lock();
        if known.len() >= CONTACTS_MAX && !known.contains_key(peer) {
            return false;
        }
        let saved = known.entry(peer.clone()).or_default();
        let mut changed = false;
        for address in addresses.iter().rev() {
            if saved.first() == Some(address) {
                continue;
            }
            changed |= !saved.contains(address);
            saved.retain(|other| other != address);
            saved.insert(0, address.clone());
            saved.truncate(ADDRESSES_MAX);
            self.network.add_address(peer, address);
        }
        changed
    }

    /// Like [`AddressBook::add_addresses`], for an announcement, which anyone can forge. A new stranger replaces the
    /// oldest one, so that strangers leave room for members.
    pub fn add_announced(&self, peer: &PeerId, addresses: &[String]) -> bool {
        let allowed = self.allowed_peers();
        let mut strangers = self.strangers.lock();
        strangers.retain(|stranger| !allowed.contains(stranger));

        if !allowed.contains(peer) && !self.known.lock().contains_key(peer) {
            strangers.retain(|stranger| stranger != peer);
            strangers.push_back(peer.clone());
        }
        if strangers.len() > STRANGERS_MAX
            && let Some(oldest) = strangers.pop_front()
        {
            self.known.lock().remove(&oldest);
        }
        self.add_addresses(peer, addresses)
    }

    /// Merges the addresses received from a member and saves them if anything changed.
    pub fn merge(&self, contacts: &[LaneContact]) {
        let mut changed = false;
        for contact in contacts.iter().take(CONTACTS_MAX) {
            let count = contact.addresses.len().min(ADDRESSES_MAX);
            let peer = PeerId(contact.peer.clone());
            changed |= self.add_addresses(&peer, &contact.addresses[..count]);
        }
        if changed {
            self.save();
        }
    }

    /// Lets a peer connect until [`AddressBook::set_lanes`] finds that its verified certificate no longer counts.
    pub fn introduce(&self, peer: PeerId, certificate: Certificate) {
        let introduced = &mut self.membership.lock().introduced;
        if introduced.len() < CONTACTS_MAX {
            introduced.insert(peer, certificate);
        }
    }

    pub fn introduced(&self) -> Vec<Certificate> {
        self.membership
            .lock()
            .introduced
            .values()
            .cloned()
            .collect()
    }

    /// Replaces the list of lanes. `certified` also has the lanes of [`AddressBook::introduced`], as the store would
    /// admit them. `is_admitted` says whether the committed state includes this lane.
    pub fn set_lanes(&self, lanes: &[LaneRecord], certified: &[LaneRecord], is_admitted: bool) {
        let peers = |lanes: &[LaneRecord], is_member: bool| {
            let lanes = lanes.iter().filter(|lane| lane.is_member() == is_member);
            BTreeSet::from_iter(lanes.map(|lane| PeerId(lane.peer.clone())))
        };
        let listed = peers(lanes, true);
        let ended = &peers(certified, false) - &peers(certified, true);

        let mut membership = self.membership.lock();
        membership
            .introduced
            .retain(|peer, _| !listed.contains(peer) && !ended.contains(peer));
        if is_admitted {
            membership.remembered.clear();
        }

        let left = &peers(lanes, false) - &listed;
        membership.left.retain(|peer, _| left.contains(peer));
        for peer in left {
            membership
                .left
                .entry(peer)
                .or_insert(self.clock.monotonic_time());
        }
        membership.listed = listed;
    }

    /// Whether the peer's lane has left the store.
    pub fn has_left(&self, peer: &PeerId) -> bool {
        self.membership.lock().left.contains_key(peer)
    }

    /// Returns for how long this process has known that the peer's lane has left the store, if it has.
    pub fn left_for(&self, peer: &PeerId) -> Option<Duration> {
        let since = *self.membership.lock().left.get(peer)?;
        Some(self.clock.monotonic_time().saturating_sub(since))
    }

    /// Returns the peers that may connect: all members and former members. Former members may connect so that
    /// they can be told that they have left the store.
    pub fn allowed_peers(&self) -> BTreeSet<PeerId> {
        let mut peers = self.members();
        peers.extend(self.membership.lock().left.keys().cloned());
        peers
    }

    /// Returns every member with its known addresses, this lane first.
    pub fn contacts(&self) -> Vec<LaneContact> {
        let own = LaneContact {
            peer: self.network.local_peer().0,
            addresses: self.network.local_addresses(),
        };
        let members = self.members();
        let known = self.known.lock();
        let others = known.iter().filter(|(peer, _)| members.contains(*peer));
        let others = others.map(|(peer, addresses)| LaneContact {
            peer: peer.0.clone(),
            addresses: addresses.clone(),
        });
        std::iter::once(own).chain(others).collect()
    }

    pub fn members(&self) -> BTreeSet<PeerId> {
        let membership = self.membership.lock();
        let all = (membership.listed.iter())
            .chain(membership.introduced.keys())
            .chain(&membership.remembered);
        all.filter(|peer| !membership.left.contains_key(peer))
            .cloned()
            .collect()
    }

    /// Returns the discovered lanes that claim to be in this store, but are not known members.
    pub fn non_members(&self) -> BTreeSet<PeerId> {
        let members = self.members();
        let known = self.known.lock();
        let others = known.keys().filter(|peer| !members.contains(peer));
        others.cloned().collect()
    }

    pub fn save(&self) {
        let disk = self.disk.lock();
        Self::save_contacts(&disk, &self.contacts()[1..]);
    }
}

#[cfg(test)]
mod tests {
    use std::sync::Arc;

    use providers::{FrameStream, Incoming, Network, NetworkError, StreamClass};

    use super::*;
    use crate::base::fixtures::temporary_disk;
    use crate::base::manual_clock::ManualClock;

    struct NoNetwork;

    #[async_trait::async_trait]
    impl Network for NoNetwork {
        fn local_peer(&self) -> PeerId {
            PeerId("own".to_owned())
        }

        fn local_addresses(&self) -> Vec<String> {
            Vec::new()
        }

        fn set_members(&self, _: BTreeSet<PeerId>) {}

        fn set_joining_allowed(&self, _: bool) {}

        fn add_address(&self, _: &PeerId, _: &str) {}

        async fn open(&self, peer: &PeerId, _: StreamClass) -> Result<FrameStream, NetworkError> {
            Err(NetworkError::NotAMember(peer.clone()))
        }

        async fn accept(&self) -> Option<Incoming> {
            None
        }

        fn connected_peers(&self) -> BTreeSet<PeerId> {
            BTreeSet::new()
        }
    }

    #[test]
    fn forged_announcements_leave_room_for_members() {
        let (_folder, disk) = temporary_disk();
        let book = AddressBook {
            disk: Mutex::new(disk),
            network: Arc::new(NoNetwork),
            clock: ManualClock::at(0),
            known: Mutex::default(),
            strangers: Mutex::default(),
            membership: Mutex::default(),
        };
        let announce =
            |name: &str| book.add_announced(&PeerId(name.to_owned()), &["here".to_owned()]);
        let admit = |name: &str| {
            book.membership
                .lock()
                .listed
                .insert(PeerId(name.to_owned()))
        };

        announce("early");
        admit("early");
        for number in 0..2 * CONTACTS_MAX {
            announce(&number.to_string());
        }
        admit("late");
        announce("late");

        assert_eq!(book.non_members().len(), STRANGERS_MAX);
        let contacts = Vec::from_iter(book.contacts().into_iter().map(|it| it.peer));
        assert_eq!(contacts, ["own", "early", "late"]);
    }
}
