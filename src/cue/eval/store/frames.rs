//! The tables of frames, trails, marks and places. An entry never changes once it is added.

use super::index_by;
use super::paged::Paged;
use crate::eval::model::history::{Frame, Mark, MarkId, Marks, Place, PlaceId, Turn};
use crate::eval::model::key::Key;
use crate::eval::model::label::Label;
use crate::eval::model::program::XId;
use crate::eval::model::vertex::{EnvId, RefId, RefNode, VId};

#[derive(Clone)]
pub(crate) struct Frames {
    frames: Paged<Frame>,
    trails: Paged<RefNode>,
    marks: Paged<Marks>,
    places: Paged<Place>,
}

index_by!(Frames, frames, EnvId, Frame);
index_by!(Frames, trails, RefId, RefNode);
index_by!(Frames, marks, MarkId, Marks);
index_by!(Frames, places, PlaceId, Place);

/// Returns a table whose entry 0 stands for none.
fn table<T>(none: fn() -> T) -> Paged<T> {
    let mut table = Paged::new(none);
    table.push(none());
    table
}

#[inline]
fn add<T>(table: &mut Paged<T>, entry: T) -> u32 {
    table.push(entry);
    table.len() as u32 - 1
}

impl Frames {
    pub(crate) fn new() -> Self {
        Self {
            frames: table(|| Frame {
                key: Key::NONE,
                up: EnvId::NONE,
                vertex: VId::NONE,
                label: Label::NONE,
                trail: RefId::NONE,
                variable: VId::NONE,
                key_name: Label::NONE,
            }),
            trails: table(|| RefNode {
                expr: XId::NONE,
                next: RefId::NONE,
                target: Key::NONE,
                copy: VId::NONE,
                repeats: false,
            }),
            marks: table(|| Marks {
                mark: Mark::Open(Key::NONE),
                key: Key::NONE,
                up: MarkId::NONE,
                has_seal: false,
            }),
            places: table(|| Place {
                up: PlaceId::NONE,
                at: XId::NONE,
                turn: Turn::Field,
            }),
        }
    }

    /// Returns the number of frames.
    pub(crate) fn len(&self) -> usize {
        self.frames.len()
    }

    pub(crate) fn add(&mut self, frame: Frame) -> EnvId {
        EnvId(add(&mut self.frames, frame))
    }

    pub(crate) fn add_reference(&mut self, reference: RefNode) -> RefId {
        RefId(add(&mut self.trails, reference))
    }

    /// Adds a mark inside others. `name` tells it apart from other marks in the same spot.
    pub(crate) fn add_mark(&mut self, up: MarkId, mark: Mark, name: Key) -> MarkId {
        let marks = Marks {
            mark,
            key: self[up].key.with(name),
            up,
            has_seal: self[up].has_seal || matches!(mark, Mark::Seal(_) | Mark::Close(_)),
        };
        MarkId(add(&mut self.marks, marks))
    }

    pub(crate) fn add_place(&mut self, up: PlaceId, at: XId, turn: Turn) -> PlaceId {
        PlaceId(add(&mut self.places, Place { up, at, turn }))
    }

    /// Returns the frame that is `levels` further out than `env`.
    #[inline]
    pub(crate) fn outer(&self, mut env: EnvId, levels: u32) -> EnvId {
        for _ in 0..levels {
            env = self[env].up;
        }
        env
    }

    /// Returns the references of a trail, the latest first.
    #[inline]
    pub(crate) fn trail(&self, id: RefId) -> impl Iterator<Item = &RefNode> {
        let ids = std::iter::successors(Some(id), |id| Some(self[*id].next));
        ids.take_while(|id| id.is_some()).map(|id| &self[id])
    }

    /// Returns marks from the inside out.
    #[inline]
    pub(crate) fn marks(&self, id: MarkId) -> impl Iterator<Item = &Marks> {
        let ids = std::iter::successors(Some(id), |id| Some(self[*id].up));
        ids.take_while(|id| id.is_some()).map(|id| &self[id])
    }

    /// Returns the turns that lead to a place, the last first.
    #[inline]
    pub(crate) fn turns(&self, id: PlaceId) -> impl Iterator<Item = &Place> {
        let ids = std::iter::successors(Some(id), |id| Some(self[*id].up));
        ids.take_while(|id| id.is_some()).map(|id| &self[id])
    }

    pub(crate) fn table_bytes(&self) -> usize {
        self.frames.len() * size_of::<Frame>()
            + self.trails.len() * size_of::<RefNode>()
            + self.marks.len() * size_of::<Marks>()
            + self.places.len() * size_of::<Place>()
    }
}
