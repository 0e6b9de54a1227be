//! Stores the last known addresses of peers. They are persisted and gossiped, so that lanes can find each
//! other again without multicast.

use std::collections::{BTreeMap, BTreeSet};

use parking_lot::Mutex;
use providers::{PeerId, Providers, SharedDisk, SharedNetwork};
use wire::LaneContact;

const CONTACTS_FILE: &str = "contacts.json";
/// The maximum number of addresses stored per lane. The newest come first.
const ADDRESSES_MAX: usize = 8;
/// The maximum number of lanes stored.
const CONTACTS_MAX: usize = 256;

/// Each peer's addresses, and which peers are known to be members. Discovery alone never makes a peer a
/// member, because anyone can send an announcement.
pub struct AddressBook {
    /// Locked during a save, because two saves would share one temporary file.
    disk: Mutex<SharedDisk>,
    network: SharedNetwork,
    known: Mutex<BTreeMap<PeerId, Vec<String>>>,
    members: Mutex<BTreeSet<PeerId>>,
    /// The peer ids of lanes that have left the store. This takes precedence if another lane still lists them
    /// as members.
    left: Mutex<BTreeSet<PeerId>>,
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
            members: Mutex::default(),
            left: Mutex::default(),
            disk: Mutex::new(providers.disk.clone()),
            network: providers.network.clone(),
        };
        let saved = storage::read_checked(providers.disk.as_ref(), CONTACTS_FILE)
            .ok()
            .flatten();
        let saved = saved.and_then(|bytes| serde_json::from_slice::<Vec<LaneContact>>(&bytes).ok());
        for contact in saved.unwrap_or_default() {
            let peer = PeerId(contact.peer);
            contacts.add_addresses(&peer, &contact.addresses);
            contacts.add_members([peer]);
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

    /// Merges the contacts received from a member and saves them if anything changed.
    pub fn merge(&self, contacts: &[LaneContact]) {
        let mut changed = false;
        for contact in contacts.iter().take(CONTACTS_MAX) {
            let count = contact.addresses.len().min(ADDRESSES_MAX);
            let peer = PeerId(contact.peer.clone());
            changed |= self.add_addresses(&peer, &contact.addresses[..count]);
            changed |= self.add_members([peer]);
        }
        if changed {
            self.save();
        }
    }

    /// Marks peers as members because the store or another member lists them. Returns whether any were new.
    pub fn add_members(&self, peers: impl IntoIterator<Item = PeerId>) -> bool {
        let left = self.left.lock();
        let mut members = self.members.lock();
        let before = members.len();
        let peers = peers.into_iter().filter(|peer| !left.contains(peer));
        members.extend(peers.take(CONTACTS_MAX));
        members.len() > before
    }

    /// Replaces the set of peers that have left the store.
    pub fn set_former_members(&self, peers: BTreeSet<PeerId>) {
        let mut left = self.left.lock();
        self.members.lock().retain(|peer| !peers.contains(peer));
        *left = peers;
    }

    /// Whether the peer's lane has left the store.
    pub fn has_left(&self, peer: &PeerId) -> bool {
        self.left.lock().contains(peer)
    }

    /// Returns the peers that may connect: all members and former members. Former members may connect so that
    /// they can be told that they have left the store.
    pub fn allowed_peers(&self) -> BTreeSet<PeerId> {
        let left = self.left.lock();
        self.members.lock().union(&left).cloned().collect()
    }

    /// Returns every member with its known addresses, this lane first.
    pub fn contacts(&self) -> Vec<LaneContact> {
        let own = LaneContact {
            peer: self.network.local_peer().0,
            addresses: self.network.local_addresses(),
        };
        let members = self.members.lock();
        let known = self.known.lock();
        let others = known.iter().filter(|(peer, _)| members.contains(*peer));
        let others = others.map(|(peer, addresses)| LaneContact {
            peer: peer.0.clone(),
            addresses: addresses.clone(),
        });
        std::iter::once(own).chain(others).collect()
    }

    pub fn members(&self) -> BTreeSet<PeerId> {
        self.members.lock().clone()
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
