// The run as steps of the public TLA+ specification of KRaft (github.com/Vanlightly/kafka-tlaplus, kraft/kip_996): one JSON object a
// line, with the name of the action, its servers, and the variables of the acting server after the step. Steps that the
// specification does not know, such as checkpoints and the controller's own work, are left out.

const TLA_ROLES = { Prospective: "VoterElectionTimeout", Candidate: "RequestVote", Leader: "BecomeLeader", Resigned: "CheckQuorumResign" };
const TLA_COMMANDS = { connectivity: "ChangeNetworkConnectivity", wipe: "CrashLoseState", "add-voter": "AcceptAddVoterRequest", "remove-voter": "AcceptRemoveVoterRequest" };

// The ids of the voters in the newest record of the node's log that names them. Only the new part of the log is read.
function votersOf(run, node) {
  const { log, voters } = node, end = voters?.end ?? 0;
  const known = end > 0 && log[end - 1] === voters.last ? voters : { end: 0, ids: null };
  const found = log.slice(known.end).map((batch) => batchFactsOf(run, batch).voters).findLast(Boolean);
  node.voters = { end: log.length, last: log.at(-1), ids: found ?? known.ids };
  return node.voters.ids;
}

// The fetches whose response makes the follower truncate its log: the numbers of the events in which the leader received them.
function divergingFetches(run) {
  const asked = new Map(), answered = new Map(), diverging = new Set();
  run.events.forEach(([, id, kind, a, b], at) => {
    if (kind === "receive" && b === "fetch-request") asked.set(`${id} ${a}`, at);
    if (kind === "receive") answered.set(id, b === "fetch-response" ? asked.get(`${a} ${id}`) : undefined);
    if (kind === "cut" && b < a && answered.get(id) !== undefined) diverging.add(answered.get(id));
  });
  return diverging;
}

// What a server does with a fetch request.
function tlaFetch(run, state, asker, diverges) {
  if (state.role !== "Leader") return "RejectFetchRequest";
  if (diverges) return "DivergingFetchRequest";
  const voters = votersOf(run, state);
  return voters === null || voters.includes(asker) ? "AcceptFetchRequestFromVoter" : "AcceptFetchRequestFromObserver";
}

// The action of an event, and its peer. `nodes` is the state before the event, `started` has the nodes that ran before, and `diverges`
// says whether the event is a fetch that diverges.
function tlaAction(run, [, id, kind, a, b, facts], nodes, started, diverges) {
  const state = nodes.get(id);
  switch (kind) {
    case "start": return started.has(id) ? ["RestartWithState"] : ["StartNewServer"];
    case "role": return TLA_ROLES[a] && state.role !== a ? [TLA_ROLES[a]] : null;
    case "append": return state.active !== null ? ["ClientRequest"] : null;
    case "act": case "answer": return facts?.command ? [TLA_COMMANDS[facts.command]] : null;
    case "send": return b === "fetch-request" ? ["SendFetchRequest", a] : null;
    case "receive": {
      // A prospective node asks for pre-votes, which do not change an epoch.
      const asker = nodes.get(b === "vote-request" ? a : id)?.role, vote = asker === "Prospective" ? "PreVote" : "StandardVote";
      if (b === "vote-request") return [`Handle${vote}Request`, a];
      if (b === "vote-response") return [`Handle${vote}Response`, a];
      if (b === "begin-quorum-epoch-request") return ["AcceptBeginQuorumRequest", a];
      if (b === "fetch-request") return [tlaFetch(run, state, a, diverges), a];
      return b === "fetch-response" ? ["HandleFetchResponse", a] : null;
    }
    default: return null;
  }
}

function tlaSteps(run) {
  const rows = [], started = new Set(), nodes = new Map(run.nodes.map((id) => [id, freshNode()])), states = new States(run);
  const diverging = divergingFetches(run);
  for (const [number, event] of run.events.entries()) {
    const found = tlaAction(run, event, nodes, started, diverging.has(number)), [at, id, kind] = event;
    states.take(nodes, event);
    if (kind === "start") started.add(id);
    if (!found) continue;
    const [action, peer] = found, node = nodes.get(id), last = node?.log.at(-1);
    const variables = node && { state: node.role || "Unattached", current_epoch: node.epoch ?? 0, hwm: node.committed ?? 0, log_length: last === undefined ? 0 : run.batches[last][1] + 1 };
    rows.push(JSON.stringify({ action, ...(id && { s: id }), ...(peer && { peer }), at_us: at, ...variables }));
  }
  return rows.join("\n") + "\n";
}
