// What all pages share, and the way to the node.

export const state = {
  me: undefined,  // the user who is signed in; null: nobody is
  live: null,     // the last answer of /live
  outage: "",     // why there is no newer one
  span: "",       // or "hour"
  inUtc: false,
  redraw() {},
  refresh() {},
};

// Returns the answer, or throws an Error with the cluster's `code`.
export async function request(path, options) {
  const response = await fetch(path, options).catch(() => null);
  const body = await response?.json().catch(() => null);
  if (response?.ok && body && !body.error) return body;
  if (response?.status === 401 && state.me) {
    Object.assign(state, { me: null, live: null, signInNote: "You were signed out. Unfinished changes were not applied." });
    state.redraw();
  }
  const unheard = options ? "The node did not answer. Check whether the change was applied before you try again." : "The node does not answer.";
  const text = body?.error?.message.replace(/^[a-z_]+: /, "") ?? unheard;
  throw Object.assign(new Error(text), { code: body?.error?.code, sentence: body?.sentence });
}

export const ask = (name, given = {}) =>
  request("api/" + name, { method: "POST", headers: { "X-Quern": "1" }, body: JSON.stringify(given) });

// This only decides which buttons are offered. The cluster judges each request itself.
export function may(action, queue = "") {
  const covers = ({ queue_prefix: prefix }) => prefix.endsWith("$") ? queue === prefix.slice(0, -1) : queue.startsWith(prefix);
  const grants = state.me.grants.filter(grant => grant.actions.includes(action) && covers(grant));
  return (grants.length > 0 || (action === "observe" && may("administer"))) && grants.every(grant => grant.effect === "allow");
}

// Returns the name by which this user reaches a queue of a report.
export const nameOf = ({ queue, account }) => account === state.me.account ? queue : `${account}:${queue}`;
export const linkTo = name => "#/queues/" + encodeURIComponent(name);
// The same for the topic of a problem.
export const topicOf = ({ topic, account }) => nameOf({ queue: topic, account });
export const linkToTopic = name => "#/topics/" + encodeURIComponent(name);
