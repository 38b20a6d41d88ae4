// The JavaScript SDK uses a topic from its creation to its end. sns_test.py provides the cluster.
const assert = require("node:assert/strict");
const { SNS, NotFoundException, InvalidParameterException } = require("@aws-sdk/client-sns");
const { SQS } = require("@aws-sdk/client-sqs");

const endpoint = process.env.AWS_ENDPOINT_URL;
const sns = new SNS({ endpoint });
const sqs = new SQS({ endpoint, useQueueUrlAsEndpoint: false });

async function subscribe(TopicArn, QueueName, Attributes) {
  const { QueueUrl } = await sqs.createQueue({ QueueName });
  const queue = await sqs.getQueueAttributes({ QueueUrl, AttributeNames: ["QueueArn"] });
  const Endpoint = queue.Attributes.QueueArn;
  const { SubscriptionArn } = await sns.subscribe({ TopicArn, Protocol: "sqs", Endpoint, Attributes });
  return { QueueUrl, SubscriptionArn };
}

async function receive({ QueueUrl }, count) {
  const messages = [];
  for (let polls = 0; messages.length < count && polls < 20; polls++) {
    const options = { QueueUrl, MaxNumberOfMessages: 10, WaitTimeSeconds: 3, MessageAttributeNames: ["All"] };
    messages.push(...((await sqs.receiveMessage(options)).Messages ?? []));
  }
  return messages;
}

async function main() {
  const { TopicArn } = await sns.createTopic({ Name: "events", Tags: [{ Key: "team", Value: "a & b" }] });
  const { Tags } = await sns.listTagsForResource({ ResourceArn: TopicArn });
  assert.deepEqual(Tags, [{ Key: "team", Value: "a & b" }]);
  const all = await subscribe(TopicArn, "all", {});
  const FilterPolicy = JSON.stringify({ n: [{ numeric: [">=", 8] }] });
  const filtered = { FilterPolicy, FilterPolicyScope: "MessageBody", RawMessageDelivery: "true" };
  const high = await subscribe(TopicArn, "high", filtered);
  const { Attributes } = await sns.getSubscriptionAttributes({ SubscriptionArn: high.SubscriptionArn });
  assert.equal(Attributes.FilterPolicy, FilterPolicy);

  const MessageAttributes = { bytes: { DataType: "Binary", BinaryValue: Uint8Array.of(0, 255) } };
  const entries = Array.from({ length: 10 }, (_, n) => ({ Id: `e${n}`, Message: `{"n":${n}}`, MessageAttributes }));
  entries[0].Message = "";
  const { Successful, Failed } = await sns.publishBatch({ TopicArn, PublishBatchRequestEntries: entries });
  assert.deepEqual(Failed.map((one) => [one.Id, one.Code, one.SenderFault]), [["e0", "InvalidParameter", true]]);
  const envelopes = (await receive(all, 9)).map((message) => JSON.parse(message.Body));
  assert.deepEqual(envelopes.map((one) => one.MessageId), Successful.map((one) => one.MessageId));
  const raw = await receive(high, 2);
  assert.deepEqual(raw.map((message) => message.Body), ['{"n":8}', '{"n":9}']);
  assert.deepEqual([...raw[0].MessageAttributes.bytes.BinaryValue], [0, 255]);

  await assert.rejects(sns.subscribe({ TopicArn, Protocol: "email", Endpoint: "a@b" }), InvalidParameterException);
  await sns.deleteTopic({ TopicArn });
  await assert.rejects(sns.publish({ TopicArn, Message: "late" }), NotFoundException);
  assert.deepEqual((await sns.listTopics({})).Topics, []);
  console.log("done");
}

main();
