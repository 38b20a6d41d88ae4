// Publishes the messages of a JSON file, eight at a time, with the SDK's own retries. fan_out_test.py provides the cluster.
const fs = require("node:fs");
const { SNS } = require("@aws-sdk/client-sns");

const sns = new SNS({ endpoint: process.env.AWS_ENDPOINT_URL, maxAttempts: 20 });
const messages = JSON.parse(fs.readFileSync(process.argv[2], "utf8"));

async function publishRest() {
  while (messages.length > 0) await sns.publish(messages.pop());
}

Promise.all(Array.from({ length: 8 }, publishRest));
