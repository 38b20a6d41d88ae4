// Users, their keys and their grants.
import { choice, field, openDialog } from "./dialog.js";
import { act, copyable, head, table } from "./pieces.js";
import { ask, state } from "./state.js";
import { h } from "./view.js";
import { ago, command, counted } from "./words.js";

const actions = ["send", "receive", "delete_message", "change_visibility", "purge", "get_attributes", "set_attributes", "create_queue",
  "delete_queue", "list_queues", "peek", "observe", "administer"];

const create = () => openDialog({
  title: "Create a user",
  text: () => "A new user has no permissions until you grant some.",
  fields: field("user", "Name", { autofocus: true }),
  line: typed => command("user", "create", typed.user ?? ""),
  ready: typed => Boolean(typed.user),
  button: "Create",
  async run({ user }) {
    const { key, secret } = await ask("user/create", { user });
    return { title: `The key of ${user}`, text: () => "The secret is shown only once. Save it in a file for --secret-file.", fields: h(".fields", "Key", copyable(key), "Secret", copyable(secret)) };
  },
});

function grant(user) {
  const chosen = typed => actions.filter(action => typed[action]);
  openDialog({
    title: `Grant to ${user}`,
    text: () => "observe and administer are for the whole cluster, and take no prefix.",
    fields: [h(".fields.pairs", actions.map(action => choice(action, action))), field("prefix", "On queues whose names begin with; empty: all")],
    line: typed => command("user", "grant", user, chosen(typed), typed.prefix ? ["--prefix", typed.prefix] : []),
    ready: typed => chosen(typed).length > 0,
    button: "Grant",
    run: typed => ask("user/grant", { user, actions: chosen(typed).join(" "), queue_prefix: typed.prefix }).then(() => "Granted."),
  });
}

function grantText({ effect, actions: names, queue_prefix: prefix, topic }) {
  const all = actions.slice(0, 11), what = all.every(action => names.includes(action)) ? ["all", ...names.filter(name => !all.includes(name))] : names;
  return `${effect === "deny" ? "denied: " : ""}${what.join(", ")} on ${topic ? "topic " + topic : prefix.endsWith("$") ? prefix.slice(0, -1) : prefix ? prefix + "*" : "all queues and topics"}`;
}

function revoke(user, one) {
  const prefix = one.queue_prefix, deny = one.effect === "deny";
  openDialog({
    title: `Revoke from ${user}?`,
    text: () => `Revokes “${grantText(one)}”. This takes effect everywhere within two seconds.`,
    line: () => command("user", "revoke", user, one.actions, one.topic ? ["--topic", one.topic] : prefix.endsWith("$") ? ["--queue", prefix.slice(0, -1)] : ["--prefix", prefix], deny ? "--deny" : []),
    run: () => ask("user/revoke", { user, actions: one.actions.join(" "), queue_prefix: prefix, deny: Number(deny) }).then(() => "Revoked."),
  });
}

const row = user => ({ key: user.user, cells: [[h("b", user.user), user.account !== state.me.account && h("span.soft", " " + user.account)],
  user.keys.map(key => h("", key)), user.keys.map(key => h("", user.last_used?.[key] ? ago(user.last_used[key]) : "not known")),
  user.grants.length ? user.grants.map(one => h(".acts.line", h("span", grantText(one)), act("Revoke…", ["administer"], () => revoke(user.user, one), "risk"))) : h("span.soft", "nothing"),
  h(".acts", act("Grant…", ["administer"], () => grant(user.user)))] });

export function users(after = "") {
  let page = null;
  return {
    title: "Users",
    needs: "administer",
    load: async () => { page = await ask("user/list", { after }); },
    draw: () => page && [
      head("Users", page.more || after ? "They are listed by name." : `${counted(page.users.length, "user")}. A denial overrides any grant.`, act("Create a user", ["administer"], create, "main")),
      h("section.card.row", table([["User", "name"], ["Keys", "mono soft w"], ["Last used", "soft w"], ["May", "wide wrap"], [h("span.unseen", "Actions")]], page.users.map(row),
        page.more && h("a", { href: "#/users/" + encodeURIComponent(page.users.at(-1).user) }, "Next page")))],
  };
}
