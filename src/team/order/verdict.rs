//! The table that says if the apply of another commit stops this one.

/// All that is known of another commit which has been applied.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum Standing {
    /// Git, the parents or the numbers show that this checkout contains it.
    Contained,
    /// They show that it is newer.
    Newer,
    /// They show neither. It has written, and it was committed later than this one.
    WroteWithLaterTime,
    /// They show neither. It has written since the first plan of this job.
    WroteSincePlan,
    /// They show neither. It has written before that plan, and was not committed later.
    WroteEarlier,
    /// They show neither, and it is not the last commit that has written.
    OnlyBegan,
}

/// Says who has agreed that an apply may undo another commit.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum Consent {
    /// The command has `-allow-older`.
    Flag,
    /// A person confirms a plan that has seen the commit.
    Informed,
    /// A person has confirmed a plan that was made before the commit was applied.
    Uninformed,
    /// The plan was saved, or nobody confirms it.
    Nobody,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub(super) enum Verdict {
    Go,
    /// The plan says that it may undo the commit.
    Warn,
    Stop,
}

/// Decides about a plan that has edits. The match has no wildcard, so a new case needs a decision.
pub(super) fn verdict(standing: Standing, consent: Consent) -> Verdict {
    use Consent::{Flag, Informed, Nobody, Uninformed};
    use Standing::{Contained, Newer, OnlyBegan, WroteEarlier, WroteSincePlan, WroteWithLaterTime};

    match (standing, consent) {
        // After a squash or a rebase, git no longer shows that main contains what it has applied.
        (Contained | WroteEarlier | OnlyBegan, Flag | Informed | Uninformed | Nobody) => {
            Verdict::Go
        }
        (Newer | WroteWithLaterTime | WroteSincePlan, Flag | Informed) => Verdict::Warn,
        (Newer | WroteWithLaterTime | WroteSincePlan, Nobody) => Verdict::Stop,
        (Newer, Uninformed) => Verdict::Stop,
        // Two people may work side by side. Neither plan has seen the other's objects, and the
        // revisions guard those that both change.
        (WroteWithLaterTime | WroteSincePlan, Uninformed) => Verdict::Go,
    }
}

#[cfg(test)]
mod tests {
    use super::Verdict::{Go, Stop, Warn};
    use super::{Consent, Standing, verdict};

    #[test]
    fn each_cell_has_its_verdict() {
        let columns = [
            Consent::Flag,
            Consent::Informed,
            Consent::Uninformed,
            Consent::Nobody,
        ];
        let rows = [
            (Standing::Contained, [Go, Go, Go, Go]),
            (Standing::Newer, [Warn, Warn, Stop, Stop]),
            (Standing::WroteWithLaterTime, [Warn, Warn, Go, Stop]),
            (Standing::WroteSincePlan, [Warn, Warn, Go, Stop]),
            (Standing::WroteEarlier, [Go, Go, Go, Go]),
            (Standing::OnlyBegan, [Go, Go, Go, Go]),
        ];
        for (standing, verdicts) in rows {
            let found = columns.map(|consent| verdict(standing, consent));
            assert_eq!(found, verdicts, "{standing:?}");
        }
    }
}
