// Lambda handlers in each of Node's styles. orders.py is their check.
const fs = require("node:fs");

function charge(record) {
    const delivery = record.attributes.ApproximateReceiveCount;
    fs.appendFileSync("deliveries.log", `${record.body} ${delivery}\n`);
    if (record.body === "flaky" && delivery === "1") throw new RangeError("try again");
    fs.writeFileSync(`${process.env.QUERN_SIM_DIR}/${record.body}`, "");
}

function chargeAll(event) {
    const batchItemFailures = [];
    for (const record of event.Records) {
        try {
            charge(record);
        } catch {
            batchItemFailures.push({ itemIdentifier: record.messageId });
        }
    }
    return { batchItemFailures };
}

// Node.js cannot find these names without running the module.
Object.assign(module.exports, {
    charge,
    synchronous: chargeAll,
    unawaited: async (event) => void setTimeout(() => chargeAll(event), 500),
    promise: async (event) => chargeAll(event),
    callback: (event, context, callback) => setTimeout(() => callback(null, chargeAll(event)), 10),
    callbackWithOpenHandle(event, context, callback) {
        context.callbackWaitsForEmptyEventLoop = false;
        setInterval(() => {}, 1000);
        callback(null, chargeAll(event));
    },
    succeed: (event, context) => setTimeout(() => context.succeed(chargeAll(event)), 10),
    rejects: async (event) => event.Records.forEach(charge),
    throwsLater: (event) => setTimeout(() => event.Records.forEach(charge), 10),
});
