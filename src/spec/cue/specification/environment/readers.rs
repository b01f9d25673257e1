//! Lists the states of other roots that a package reads, and the outputs that reach one node.

use super::remote::{all_hits, location_of, names_in, outputs_path};
use crate::cue::discover::KindStruct;
use crate::cue::graph::{Graph, Hit, Target};
use crate::cue::view::View;
use crate::{RemoteRead, RemoteSource, Specification};
use pravo_cue::eval::label::Label;
use pravo_model::Address;

/// The `#RemoteOutputs` of a package.
pub(crate) struct RemoteBlocks {
    list: Vec<KindStruct>,
    /// A graph of their `outputs`, followed by the nodes. It is built at its first use.
    graph: Option<Graph<Label>>,
}

impl RemoteBlocks {
    pub(crate) fn among(found: &[KindStruct]) -> Self {
        let own = found
            .iter()
            .filter(|it| it.kind.is_remote() && it.part.is_none());
        Self {
            list: own.cloned().collect(),
            graph: None,
        }
    }
}

impl Specification {
    pub(crate) fn remote_reads(&mut self) -> Vec<RemoteRead> {
        let mut reads = self.calls.remote_reads();
        for block in &self.remote.list {
            let hits = all_hits(&mut self.view, block);
            reads.push(describe(&mut self.view, block, &hits));
        }
        reads
    }

    pub(crate) fn remote_reads_of(&mut self, address: &Address) -> Vec<RemoteRead> {
        let (mut reads, paths) = match self.called_node(address) {
            Some(node) => (
                self.calls.remote_reads_of(node),
                self.calls.inputs_of(node, &mut self.view),
            ),
            None => (Vec::new(), vec![self.view.path_of(address)]),
        };

        let view = &mut self.view;
        let blocks = &self.remote.list;
        let graph = self.remote.graph.get_or_insert_with(|| {
            let outputs = blocks.iter().map(|block| outputs_path(view, block));
            let nodes = self.links[..self.nodes.len()]
                .iter()
                .map(|it| it.path.clone());
            Graph::new(&Vec::from_iter(
                outputs.chain(nodes).zip((0..).map(Target::Node)),
            ))
        });

        for path in paths {
            let (hits, _) = graph.reads(&path, view);
            for hits in hits.chunk_by(|one, next| one.node == next.node) {
                reads.extend(
                    blocks
                        .get(hits[0].node)
                        .map(|block| describe(view, block, hits)),
                );
            }
        }
        reads
    }
}

fn describe(view: &mut View, block: &KindStruct, hits: &[Hit<Label>]) -> RemoteRead {
    let location = view
        .current(&block.path)
        .and_then(|_| location_of(view, block));
    RemoteRead {
        block: block.address.to_string(),
        source: location.ok().map(RemoteSource::State),
        names: names_in(view, hits),
    }
}
