//! The interface that the store needs from a layer that signs its objects.

use crate::{ObjectStore, StoreFuture};
use pravo_model::transaction::Signer;
use pravo_model::{Address, Time};

/// A layer that signs objects, and refuses those that are older than it knows them to be.
pub trait Seal: Send + Sync {
    /// Returns the objects as they are stored.
    fn stored(&self) -> &dyn ObjectStore;

    /// Returns the key that signs what this command writes.
    fn signer(&self) -> Option<Signer>;

    /// Signs the text of a recovery file.
    fn sign_recovery(&self, text: &str) -> String;

    /// Returns true if a present writer or admin has made such a signature.
    fn has_signed_recovery(&self, text: &str, signature: &str) -> bool;

    /// Returns the last known revision of a record, or version of a policy; 0 for none.
    fn revision_seen(&self, key: &str) -> u64;

    /// Returns the records that this machine has seen and not deleted, each with the time of its
    /// write.
    fn records_seen(&self) -> Vec<(Address, Time)>;

    /// Writes the signed list of policies anew if it is missing, damaged or rolled back.
    fn repair_policy_list(&self) -> StoreFuture<'_, ()>;
}
