//! The second opinion on a folder. It has all objects from the start, so it relies neither on the
//! edges nor on cells being forgotten at the right time.

use super::Folder;
use crate::{Answer, SecondOpinion, SpecErrors};
use pravo_model::{Address, Block, Data};
use pravo_terraform::Evaluation;

struct Opinion {
    evaluation: Evaluation,
    nodes: Vec<Address>,
    outputs: Vec<Address>,
}

impl Folder {
    pub(crate) fn second_opinion(
        &self,
        answers: &[Answer],
    ) -> Result<Box<dyn SecondOpinion>, SpecErrors> {
        let objects = answers
            .iter()
            .map(|it| (&it.address, &*it.block, &*it.object));
        let mut evaluation = self.evaluation.afresh(objects)?;

        Ok(Box::new(Opinion {
            nodes: evaluation.instances(),
            outputs: self
                .declared
                .outputs
                .iter()
                .map(|it| it.address.clone())
                .collect(),
            evaluation,
        }))
    }
}

impl SecondOpinion for Opinion {
    fn nodes(&self) -> Vec<Address> {
        self.nodes.clone()
    }

    fn outputs(&self) -> Vec<Address> {
        self.outputs.clone()
    }

    fn may_appear(&mut self, address: &Address) -> bool {
        self.evaluation
            .undecided()
            .iter()
            .any(|block| address.is_in(block.address.as_str()))
    }

    fn config(&mut self, address: &Address, _: &Block) -> Option<Data> {
        let node = self.evaluation.find_node(address)?;
        Some(self.evaluation.config(node).ok()?.data)
    }

    fn output(&mut self, address: &Address) -> Option<Data> {
        let (value, _) = self.evaluation.output(&address.name()).ok()?;
        value.is_wholly_known().then_some(value)
    }
}
