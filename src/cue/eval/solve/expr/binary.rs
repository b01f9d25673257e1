//! Evaluates binary operators, including comparisons with `_|_`.
//!
//! Ported to Rust from CUE (Apache-2.0), with changes. See `NOTICE`.

use super::Expressions;
use crate::eval::Evaluator;
use crate::eval::library::{R, Yield};
use crate::eval::model::error::{Arg, ErrId};
use crate::eval::model::kind::{Code, Kind};
use crate::eval::model::program::{Op, XId};
use crate::eval::model::state::{Cond, Flags, Mode, PostCheck};
use crate::eval::model::value::{Concreteness, Data, Val};
use crate::eval::model::vertex::{CloseInfo, Conjunct, EnvId, Item, VId};
use crate::eval::store::reads::Unsettled;
use crate::number::{ArithmeticError, Number};
use crate::syntax::source::Pos;

const MAX_REPEAT: u64 = 1_000_000;

impl Expressions<'_> {
    pub(super) fn eval_binary(&mut self, x: XId, op: Op, a: XId, b: XId, flags: Flags) -> R<Val> {
        let env = self.ev.reg.env;
        if op == Op::And {
            return self.eval_and(x, env);
        }
        if matches!(op, Op::LogicAnd | Op::LogicOr)
            && self.ev.program.experiments(x).shortcircuit
            && self.concrete_is_possible(op, a)
        {
            let left = self.operand(a, op)?;
            if left.data == Data::Bool(op == Op::LogicOr) {
                return Ok(self.ev.new_bool(op == Op::LogicOr));
            }
        }
        if !self.concrete_is_possible(op, a) || !self.concrete_is_possible(op, b) {
            return Ok(Val::UNSET);
        }
        if matches!(op, Op::Equal | Op::NotEqual) {
            if self.ev.view().is_literal_bottom(a) {
                return self.bottom_test(x, b, op, flags);
            }
            if self.ev.view().is_literal_bottom(b) {
                return self.bottom_test(x, a, op, flags);
            }
        }
        let left = self.operand(a, op)?;
        let right = self.operand(b, op)?;
        let e = self.ev.reporter().combine_vals(left, right);
        if e.is_some() {
            return Ok(Val::bare(Data::Err(e)));
        }
        let e = self.ev.reporter().take_err();
        if e.is_some() {
            return Ok(Val::bare(Data::Err(e)));
        }
        if left.is_unset() || right.is_unset() {
            return Ok(Val::UNSET);
        }
        {
            let at = self.ev.program.pos(x);
            self.binary_values(at, op, left, right)
        }
    }

    fn eval_and(&mut self, x: XId, env: EnvId) -> R<Val> {
        let info = CloseInfo {
            refs: self.ev.reg.info.refs,
            ..CloseInfo::default()
        };
        let v = self.ev.inserter().inline_vertex([Conjunct {
            item: Item::Expr(x),
            env,
            info,
        }]);
        let owner = self.ev.frames[env].vertex;
        let dynamic = owner.is_some() && self.ev.vertices[owner].dynamic();
        if self.ev.reg.detached == 0 && dynamic || self.ev.reg.in_validator > 0 {
            self.ev.unifier().finalize_inner(v)?;
        } else {
            self.ev.unifier().complete_arcs_only(v)?;
        }
        Ok(Val::bare(Data::Vertex(v)))
    }

    /// Checks that an operand is concrete with all its fields.
    fn check_operand(&mut self, v: Val) -> R<ErrId> {
        if self.ev.vertices.concreteness(v) > Concreteness::Concrete {
            return Ok(self
                .ev
                .err_val(
                    Code::Incomplete,
                    "non-concrete value '{}'",
                    vec![Arg::Val(v)],
                )
                .err()
                .unwrap_or_default());
        }
        let Data::Vertex(x) = v.data else {
            return Ok(ErrId::NONE);
        };
        if self.ev.kind(v).meets(Kind::COMPOSITE) {
            self.ev.unifier().finalize_inner(x)?;
        }
        let config = crate::eval::solve::validate::Config {
            concrete: true,
            required: true,
            ..Default::default()
        };
        match self.ev.unknown_values().unknown_data_inner(x, None)? {
            Some(unknown) => Ok(unknown),
            None => self.ev.validation().validate_inner(x, config),
        }
    }

    /// Applies a binary operator to evaluated operands.
    pub(crate) fn binary_values(&mut self, at: Pos, op: Op, left: Val, right: Val) -> R<Val> {
        let (lk, rk) = (self.ev.kind(left), self.ev.kind(right));
        for (side, v) in [(true, left), (false, right)] {
            let e = self.check_operand(v)?;
            if self.ev.is_unknown(e) {
                return Ok(Val::bare(Data::Err(e)));
            }
            if e.is_some() {
                let code = self.ev.errors.code(e);
                let args = vec![Arg::Op(op), Arg::Kind(lk), Arg::Err(e)];
                let template = if side {
                    "invalid left-hand value to '{}' (type {}): {}"
                } else {
                    "invalid right-hand value to '{}' (type {}): {}"
                };
                return Ok(self.ev.err_val(code, template, args));
            }
        }
        let e = self.ev.reporter().combine_vals(left, right);
        if e.is_some() {
            return Ok(Val::bare(Data::Err(e)));
        }
        let answer = match op {
            Op::Equal | Op::NotEqual => self.equality(at, op, left, lk, right, rk)?,
            Op::Less | Op::LessEqual | Op::Greater | Op::GreaterEqual => {
                let (a, b) = (self.ev.view().unwrap(left), self.ev.view().unwrap(right));
                let ordered = Kind::NUMBER | Kind::STRING | Kind::BYTES;
                if lk.meets(ordered) {
                    self.ev
                        .view()
                        .scalar_op(op, a, b)
                        .map(|r| self.ev.new_bool(r))
                } else {
                    None
                }
            }
            Op::LogicAnd | Op::LogicOr => {
                let a = self.bool_of(left, op);
                let decided = a == (op == Op::LogicOr);
                let r = if decided { a } else { self.bool_of(right, op) };
                Some(self.checked(|e| e.new_bool(r)))
            }
            Op::Match | Op::NotMatch => Some(self.match_op(op, left, right)),
            Op::Add => self.add(left, right, op),
            Op::Subtract => Some(self.arithmetic(left, right, op, Number::sub)),
            Op::Multiply => self.multiply(left, lk, right, rk, op),
            Op::Divide if lk.meets(Kind::NUMBER) && rk.meets(Kind::NUMBER) => {
                Some(self.arithmetic(left, right, op, Number::quo))
            }
            _ => None,
        };
        if let Some(v) = answer {
            return Ok(v);
        }
        let args = vec![
            Arg::Val(left),
            Arg::Val(right),
            Arg::Op(op),
            Arg::Kind(lk),
            Arg::Kind(rk),
        ];
        Ok(self.ev.err_val(
            Code::Eval,
            "invalid operands {} and {} to '{}' (type {} and {})",
            args,
        ))
    }

    /// Returns the value of `make`, or the errors that were recorded so far.
    fn checked(&mut self, make: impl FnOnce(&mut Evaluator) -> Val) -> Val {
        let e = self.ev.reporter().take_err();
        if e.is_some() {
            Val::bare(Data::Err(e))
        } else {
            make(self.ev)
        }
    }

    fn equality(
        &mut self,
        at: Pos,
        op: Op,
        left: Val,
        lk: Kind,
        right: Val,
        rk: Kind,
    ) -> R<Option<Val>> {
        let want = op == Op::Equal;
        let numbers = lk.meets(Kind::NUMBER) && rk.meets(Kind::NUMBER);
        let structs = self.ev.view().experiments_at(at).structcmp;
        if !numbers && lk != rk {
            if structs || lk == Kind::NULL || rk == Kind::NULL {
                return Ok(Some(self.ev.new_bool(!want)));
            }
            return Ok(None);
        }
        let same = match lk {
            Kind::LIST => self.equal(left, right, super::equal::REGULAR)?,
            Kind::STRUCT if structs => self.equal(left, right, super::equal::REGULAR)?,
            Kind::STRUCT | Kind::FUNC => return Ok(None),
            _ => {
                let (a, b) = (self.ev.view().unwrap(left), self.ev.view().unwrap(right));
                match self.ev.view().scalar_op(Op::Equal, a, b) {
                    Some(same) => same,
                    None => return Ok(None),
                }
            }
        };
        Ok(Some(self.ev.new_bool(same == want)))
    }

    fn bool_of(&mut self, v: Val, op: Op) -> bool {
        self.condition(v, Some(Arg::Op(op)))
    }

    /// Returns the value of a bool. For anything else it records an error.
    pub(crate) fn condition(&mut self, v: Val, what: Option<Arg>) -> bool {
        let v = self.ev.view().unwrap(v);
        match v.data {
            Data::Bool(b) => b,
            _ => {
                self.type_error(v, Kind::BOOL, what);
                false
            }
        }
    }

    pub(crate) fn match_op(&mut self, op: Op, left: Val, right: Val) -> Val {
        let re = self.regexp_of(right);
        let l = self.ev.view().unwrap(left);
        let text = match self.ev.str(l) {
            Some(s) => s.as_bytes().to_vec(),
            None => {
                self.type_error(l, Kind::STRING, Some(Arg::Op(op)));
                Vec::new()
            }
        };
        let found = re.is_some_and(|re| re(&text));
        self.checked(|e| e.new_bool(found == (op == Op::Match)))
    }

    /// Compiles a regular expression. If it is invalid, it records an error.
    fn regexp_of(&mut self, v: Val) -> Option<std::sync::Arc<crate::eval::library::Matcher>> {
        let v = self.ev.view().unwrap(v);
        let name = match v.data {
            Data::Str(n) => n,
            Data::Bytes(b) => {
                let text = String::from_utf8_lossy(&self.ev.values[b]).into_owned();
                self.ev.names.intern(&text)
            }
            _ => {
                self.type_error(v, Kind::STRING | Kind::BYTES, None);
                return None;
            }
        };
        if !self.ev.caches.regexps.contains_key(&name) {
            let re = self
                .ev
                .library
                .regexp(self.ev.names.get(name))
                .map(std::sync::Arc::new);
            self.ev.caches.regexps.insert(name, re);
        }
        match self.ev.caches.regexps[&name].clone() {
            Ok(re) => Some(re),
            Err(text) => {
                let e = self
                    .ev
                    .errf("invalid regexp: {}", vec![Arg::Text(text.into())]);
                self.ev.reporter().add_error(e);
                None
            }
        }
    }

    /// Returns the value of a number. For anything else it records an error.
    pub(super) fn number_of(&mut self, v: Val, what: Arg) -> Number {
        let v = self.ev.view().unwrap(v);
        match self.ev.number(v) {
            Some(n) => n,
            None => {
                self.type_error(v, Kind::NUMBER, Some(what));
                Number::int(0)
            }
        }
    }

    fn arithmetic(
        &mut self,
        left: Val,
        right: Val,
        op: Op,
        f: fn(&Number, &Number) -> Result<Number, ArithmeticError>,
    ) -> Val {
        let a = self.number_of(left, Arg::Op(op));
        let b = self.number_of(right, Arg::Op(op));
        match f(&a, &b) {
            Ok(n) => {
                let pos = self.ev.reg.src;
                self.checked(|e| e.new_number(n, pos))
            }
            Err(_) if self.ev.has_err() => self.checked(|_| Val::UNSET),
            Err(err) => {
                let text = Arg::Text(err.to_string().into());
                self.ev
                    .err_val(Code::Eval, "failed arithmetic: {}", vec![text])
            }
        }
    }

    fn add(&mut self, left: Val, right: Val, op: Op) -> Option<Val> {
        let (lk, rk) = (self.ev.kind(left), self.ev.kind(right));
        if lk.meets(Kind::NUMBER) && rk.meets(Kind::NUMBER) {
            return Some(self.arithmetic(left, right, op, Number::add));
        }
        let (a, b) = (self.ev.view().unwrap(left), self.ev.view().unwrap(right));
        match (a.data, b.data) {
            (Data::Str(x), Data::Str(y)) => {
                let s = format!("{}{}", self.ev.names.get(x), self.ev.names.get(y));
                Some(self.ev.new_string(&s))
            }
            (Data::Bytes(x), Data::Bytes(y)) => {
                let joined = [&*self.ev.values[x], &*self.ev.values[y]].concat();
                Some(self.ev.new_bytes(joined))
            }
            _ if lk == Kind::LIST && rk == Kind::LIST => Some(self.ev.err_val(
                Code::Eval,
                "Addition of lists is superseded by list.Concat; see https://cuelang.org/e/v0.11-list-arithmetic",
                vec![],
            )),
            _ => None,
        }
    }

    fn multiply(&mut self, left: Val, lk: Kind, right: Val, rk: Kind, op: Op) -> Option<Val> {
        if lk.meets(Kind::NUMBER) && rk.meets(Kind::NUMBER) {
            return Some(self.arithmetic(left, right, op, Number::mul));
        }
        let (text, count) = if lk == Kind::INT {
            (right, left)
        } else {
            (left, right)
        };
        let (tk, ck) = (self.ev.kind(text), self.ev.kind(count));
        if ck != Kind::INT {
            return None;
        }
        let text = self.ev.view().unwrap(text);
        match text.data {
            Data::Str(s) => {
                let n = self.repeat_count(count, "string multiplication");
let bytes = self.ev.names.get(s).len().saturating_mul(n);
                if !self.ev.meter().would_fit(bytes) {
                    return Some(Val::bare(Data::Err(self.ev.over_limit())));
                }
                let s = self.ev.names.get(s).repeat(n);
                Some(self.checked(|e| e.new_string(&s)))
            }
            Data::Bytes(b) => {
                let n = self.repeat_count(count, "bytes multiplication");
let saturating_mul = self.ev.values[b].len().saturating_mul(n);
                if !self.ev.meter().would_fit(saturating_mul) {
                    return Some(Val::bare(Data::Err(self.ev.over_limit())));
                }
                let b = self.ev.values[b].repeat(n);
                Some(self.checked(|e| e.new_bytes(b)))
            }
            _ if tk == Kind::LIST => Some(self.ev.err_val(
                Code::Eval,
                "Multiplication of lists is superseded by list.Repeat; see https://cuelang.org/e/v0.11-list-arithmetic",
                vec![],
            )),
            _ => None,
        }
    }

    fn repeat_count(&mut self, v: Val, what: &'static str) -> usize {
        let n = self.uint(v, what);
        if n > MAX_REPEAT {
            let args = vec![
                Arg::Text(what.into()),
                Arg::Text(n.to_string().into()),
                Arg::Int(MAX_REPEAT as i64),
            ];
            let e = self.ev.errf("{} count {} exceeds limit of {}", args);
            self.ev.reporter().add_error(e);
            return 0;
        }
        n as usize
    }

    /// Evaluates `x == _|_` or `x != _|_`.
    fn bottom_test(&mut self, test: XId, x: XId, op: Op, flags: Flags) -> R<Val> {
        let env = self.ev.reg.env;
        let outer = self.ev.reporter().take_err();
        let src = std::mem::replace(&mut self.ev.reg.src, self.ev.program.pos(test));
        self.ev.reg.in_validator += 1;
        let r = self.bottom_test_inner(x, op, flags, env);
        self.ev.reg.in_validator -= 1;
        let r = r?;
        self.ev.reg.errs = outer;
        self.ev.reg.src = src;
        match r {
            Ok(b) => Ok(self.checked(|e| e.new_bool(b))),
            Err(e) => {
                self.ev.reporter().add_error(e);
                Ok(Val::UNSET)
            }
        }
    }

    fn bottom_test_inner(
        &mut self,
        x: XId,
        op: Op,
        flags: Flags,
        env: EnvId,
    ) -> R<Result<bool, ErrId>> {
        let is_error = op == Op::Equal;
        let v = self.eval(x, Flags::new(Cond::NEED_TASKS, Mode::Finalize))?;
        let (d, _) = self.default_of(v)?;
        let mut u = self.ev.view().unwrap(d);
        if self.ev.kind(u).meets(Kind::COMPOSITE) {
            u = v;
        }
        match u.data {
            Data::Unset => Ok(Ok(!is_error)),
            Data::Err(e) => self.test_of_error(e, x, env, is_error),
            Data::Vertex(w) => {
                if self.ev.view().has_depth_cycle(w) {
                    self.repeat_later(env, x, true);
                    return Ok(Ok(is_error));
                }
                self.ev.unifier().finalize_inner(w)?;
                let plain = self.ev.view().unwrap(Val::bare(Data::Vertex(w)));
                let fatal = plain.err().is_some_and(|e| !self.ev.errors.incomplete(e));
                if !fatal && let Some(unknown) = self.ev.unknown_values().unknown_test(w) {
                    return Ok(Err(unknown));
                }
                Ok(Ok(fatal == is_error))
            }
            _ => {
                let open = self.ev.vertices.concreteness(u) > Concreteness::Concrete;
                if self.ev.kind(u).meets(Kind::COMPOSITE) && open && !flags.late {
                    return Ok(Err(ErrId::CYCLE));
                }
                self.repeat_later(env, x, false);
                self.eval(x, Flags::new(Cond::NEED_TASKS, Mode::Yield))?;
                Ok(Ok(open == is_error))
            }
        }
    }

    fn test_of_error(
        &mut self,
        e: ErrId,
        x: XId,
        env: EnvId,
        is_error: bool,
    ) -> R<Result<bool, ErrId>> {
        match self.ev.errors.code(e) {
            Code::Cycle => return Ok(Err(e)),
            Code::Incomplete if self.ev.is_unknown(e) => return Ok(Err(e)),
            Code::Incomplete => {
                let node = self.ev.errors[e].node;
                if node.is_some() && self.ev.vertices.has_state(node) {
                    let n = self.ev.vertices.state(node);
                    if n.started
                        && !n.meets(Cond::VALUE)
                        && n.provided.any(Cond::VALUE)
                        && let Some(t) = self.ev.tasks.current()
                    {
                        self.ev.scheduler().wait_for(t, node, Cond::VALUE);
                        return Err(Yield);
                    }
                }
                self.note_unsettled(node, self.ev.program.pos(x));
                self.eval(
                    x,
                    Flags {
                        late: true,
                        ..Flags::new(Cond::ALL, Mode::Ignore)
                    },
                )?;
                self.repeat_later(env, x, true);
            }
            _ => {}
        }
        Ok(Ok(is_error))
    }

    fn repeat_later(&mut self, env: EnvId, expr: XId, expect_error: bool) {
        let owner = self.ev.frames[env].vertex;
        if owner.is_some() && self.ev.vertices.has_state(owner) {
            self.ev.vertices.if_unfinished(owner, |state| {
                state.post_checks.push(PostCheck {
                    env,
                    expr,
                    expect_error,
                })
            });
        }
    }

    /// Records that a result depends on a value that is not final.
    pub(crate) fn note_unsettled(&mut self, source: VId, pos: Pos) {
        self.ev.reads.order_matters = true;
        let Some(list) = self.ev.reads.list() else {
            return;
        };
        let reader = self.ev.vertices.path(self.ev.reg.vertex);
        let source = if source.is_some() {
            self.ev.vertices.path(source)
        } else {
            Vec::new()
        };
        let note = Unsettled {
            reader,
            source,
            pos,
        };
        if !list.contains(&note) {
            list.push(note);
        }
    }
}
