// The problems on the overview: one row for each kind.
import { dot } from "./pieces.js";
import { linkTo, linkToTopic, nameOf, topicOf } from "./state.js";
import { h } from "./view.js";
import { grouped } from "./words.js";

const namedMax = 5;

// A title, and the first step of the runbook (docs/runbooks.md).
const kinds = {
  group_stopped: ["Queues are unavailable", "Start the nodes that are down. Never wipe one."],
  disk_full: ["Disk space has run out", "Free some space, or let consumers catch up."],
  node_silent: ["No response", "Read the last lines of the node's log; then check its disk, then the network."],
  disk_stuck: ["A disk hangs", "Check the kernel's log and the volume. Stop no other node."],
  replicas_missing: ["Replicas are missing", "The planner shows what it is waiting for."],
  data_damaged: ["Data is damaged", "Follow the runbook data_damaged."],
  restore_unfinished: ["A restore is unfinished", "Run the restore again."],
  disk_slow: ["Disks are slow", "Move the node's leaders away, then look at its disk."],
  disk_filling: ["Disk space is running low", "Look for a queue that grows, or add a node."],
  clock_off: ["Clocks disagree", "Check that chrony runs on each machine."],
  clocks_jumped: ["The clocks have jumped", "Check the time on each machine, and their time source."],
  certificate_ends: ["Certificates need renewal", "Replace the certificate files; the node reloads them."],
  versions_mixed: ["Versions differ", "Finish the upgrade, one node at a time."],
  backup_old: ["A backup is overdue", "Check the job that takes backups."],
  sends_refused: ["Sends are refused", "Add consumers, or raise the queue's limit."],
  topic_filling: ["Topics are filling up", "Get the slowest subscription moving, or raise the topic's limit."],
  subscription_stuck: ["Subscriptions are stuck", "Their messages wait until the queue accepts them, and count against the topic's limit."],
  messages_expired: ["Messages have expired", "Raise the queue's retention, and check its consumers."],
  messages_stuck: ["Messages are stuck", "Check that the target queue exists, and is neither full nor paused."],
  dead_letters: ["Dead letters"],
  queue_waits: ["Messages are waiting"],
  late_deletes: ["Deletes come too late", "Raise the visibility timeout, or let the queue accept late deletes."],
};

export const hueOf = problem => problem.urgent || problem.code === "dead_letters" ? "dead" : "warn";

// True if messages take less than a tenth of the space in use.
const isFilledByOthers = disk => disk?.size > 0 && disk.messages < (disk.size - disk.free) / 10;

function adviceFor(code, problems, live) {
  const diskOf = problem => live.nodes.find(node => node.node === problem.node)?.disk;
  if (["disk_full", "disk_filling"].includes(code) && problems.map(diskOf).every(isFilledByOthers)) {
    return "Messages take little of the used space, so look for other files: compare quern disk with df.";
  }
  // A higher limit does not help a queue that is refused for lack of disk space or memory.
  if (code === "sends_refused" && problems.some(problem => problem.urgent)) return "Let consumers catch up, purge the queue, or add capacity.";
  return kinds[code]?.[1];
}

const placeOf = problem => problem.topic ? linkToTopic(topicOf(problem)) : !problem.queue ? "#/cluster"
  : problem.code === "dead_letters" ? "#/dead/" + encodeURIComponent(nameOf(problem)) : linkTo(nameOf(problem));

// The text of a queue's problem begins with the queue's name, and that of a topic's with "Topic" and its name.
function sentence(problem) {
  const noun = problem.topic ? "Topic " : "", [, name, rest] = problem.text.slice(noun.length).match(/^(\S*)(.*)$/s);
  return h("p", problem.queue || problem.topic ? [noun, h("a", { href: placeOf(problem) }, name), rest] : problem.text);
}

function row(code, problems, live, headline) {
  const unsaid = problems.filter(problem => problem.text !== headline);
  const advice = adviceFor(code, problems, live), [first] = problems;
  const href = problems.length === 1 || !(first.queue || first.topic) ? placeOf(first) : first.topic ? "#/topics"
    : code === "dead_letters" ? "#/dead" : "#/queues";
  return h("li", { key: code }, dot(hueOf(problems.find(problem => problem.urgent) ?? first)),
    h("", h("b", kinds[code]?.[0] ?? code.replaceAll("_", " ")), unsaid.slice(0, namedMax).map(sentence),
      unsaid.length > namedMax && h("p", `and ${grouped(unsaid.length - namedMax)} more`), advice && h("p.soft", advice)),
    h("a.button", { href }, code === "dead_letters" ? "Review" : "Look"));
}

// What the page's headline says is not repeated.
export function problemList(live, headline) {
  const codes = [...new Set(live.problems.map(problem => problem.code))];
  return codes.length > 0 && h("ul.todo.card",
    codes.map(code => row(code, live.problems.filter(problem => problem.code === code), live, headline)),
    live.problems_left_out > 0 && h("li.soft", `and ${grouped(live.problems_left_out)} more`));
}
