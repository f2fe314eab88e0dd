//! The laboratory's search over a program.

use kvorum_determinism::time::RealTime;
use kvorum_playground::search::coordinator::{Coordinator, SearchPhase, SearchUpdate};
use kvorum_playground::search::shard::{Search, Shard, WorkerReport};
use kvorum_playground::search::worker_task::WorkerTask;
use kvorum_playground::{Input, Program};
use kvorum_raft::NodeId;
use kvorum_sim::cluster::Action;
use kvorum_sim::program::Source;

use crate::playground::{FAILS, go, running_on};

fn on(nodes: Vec<NodeId>, source: Source) -> Program {
    Program { nodes, source }
}

fn shard(end: u64) -> Shard {
    Shard { search: Search::for_programs(), first: 0, stride: 1, end }
}

#[test]
fn an_order_is_read_as_it_was_written() {
    let source = Source::new("\n({\r\n program: 1 })\n");
    for program in
        [None, Some(on(vec![], source.clone())), Some(on(vec![NodeId(1), NodeId(3)], source))]
    {
        let order = WorkerTask { shard: shard(9), program };
        assert_eq!(WorkerTask::parse(&order.to_string()), Some(order));
    }
    assert_eq!(WorkerTask::parse(&format!("{}\nprogram x\n({{}})", shard(9))), None);
}

#[test]
fn a_finding_opens_as_a_run_that_begins_with_the_program() {
    let mut playground = running_on(&[], "({})");
    let (mut coordinator, search, now) =
        (Coordinator::default(), Search::for_programs(), RealTime::ZERO);
    coordinator.set_program(Some(on(Vec::new(), Source::new(FAILS))));
    let (worker, shard) = coordinator.begin(&search, 0..3, 1, now).remove(0);
    let order = WorkerTask::parse(&coordinator.order(shard).to_string()).unwrap();
    assert!(order.program.is_some());
    let mut news = SearchUpdate::Progress;
    order.run(&mut |report| news = coordinator.hear(worker, &report.to_string(), now));
    let (SearchUpdate::Opens(archive), SearchPhase::Found(find)) =
        (news, coordinator.status().stage.clone())
    else {
        panic!("{coordinator:?}")
    };
    assert!(find.after < find.before, "{find:?}");
    go(&mut playground, Input::Open(archive)).unwrap();
    go(&mut playground, Input::Seek(find.at)).unwrap();
    assert_eq!(
        playground.recording().actions[0].action,
        Action::Program { nodes: Vec::new(), source: Source::new(FAILS) }
    );
    assert_eq!(playground.wrong_step().unwrap().lines[0].0, 8);

    assert_eq!(coordinator.first_seed(&search, 0), find.seed + 1);
    coordinator.set_program(Some(on(Vec::new(), Source::new("({})"))));
    assert_eq!(coordinator.first_seed(&search, 0), 0, "a changed program meets all storms again");
}

#[test]
fn each_storm_is_reported_and_is_the_one_of_the_terminal() {
    let first = [running_on(&[], "({})").recording().actions[0].action.clone()];
    let mut shard = shard(2);
    shard.search.wanted = Some(kvorum_sim::check::Property::ElectionSafety);
    let ran = |seed| WorkerReport::Ran {
        runs: 1,
        events: shard.search.record_after(seed, &first).0.events,
    };
    let (expected, mut reports) = ([ran(0), ran(1), WorkerReport::Over], Vec::new());
    WorkerTask { shard, program: Some(on(Vec::new(), Source::new("({})"))) }
        .run(&mut |report| reports.push(report.clone()));
    assert_eq!(reports, expected);
}
