// The SDK for JavaScript, which speaks JSON and checks the digests of bodies, and sqs-consumer on top of it.
const assert = require('node:assert/strict');
const fs = require('node:fs');
const { setTimeout: sleep } = require('node:timers/promises');
const { SQS, QueueDoesNotExist, QueueNameExists, TooManyEntriesInBatchRequest } = require('@aws-sdk/client-sqs');
const { Consumer } = require('sqs-consumer');

const sqs = new SQS();

async function queues() {
    const { QueueUrl } = await sqs.createQueue({ QueueName: 'jobs', Attributes: { VisibilityTimeout: '300' }, tags: { a: '1' } });
    await assert.rejects(sqs.createQueue({ QueueName: 'jobs', Attributes: { VisibilityTimeout: '1' } }), QueueNameExists);
    assert.deepEqual((await sqs.listQueues({})).QueueUrls, [QueueUrl]);
    await sqs.tagQueue({ QueueUrl, Tags: { 'b"': '\\' } });
    assert.deepEqual((await sqs.listQueueTags({ QueueUrl })).Tags, { a: '1', 'b"': '\\' });
    // A client whose clock is wrong corrects it from the first refusal.
    const late = new SQS({ systemClockOffset: -3600_000, maxAttempts: 1 });
    await assert.rejects(late.getQueueUrl({ QueueName: 'jobs' }), /Signature expired/);
    await late.getQueueUrl({ QueueName: 'jobs' });
    return QueueUrl;
}

async function oneMessage(QueueUrl) {
    const MessageBody = '"\\/\r\n\t\u2028\u{1f600}';
    const MessageAttributes = {
        count: { DataType: 'Number', StringValue: '-1.5e3' },
        raw: { DataType: 'Binary.png', BinaryValue: Uint8Array.of(0, 255) },
    };
    const poll = sqs.receiveMessage({ QueueUrl, WaitTimeSeconds: 20, MessageAttributeNames: ['.*'] });
    await new Promise((resolve) => setTimeout(resolve, 500));
    const sent = await sqs.sendMessage({ QueueUrl, MessageBody, MessageAttributes });
    const [got] = (await poll).Messages;
    assert.deepEqual([got.Body, got.MessageAttributes, got.MessageId], [MessageBody, MessageAttributes, sent.MessageId]);
    assert.equal((await sqs.receiveMessage({ QueueUrl })).Messages, undefined);
    await sqs.changeMessageVisibility({ QueueUrl, ReceiptHandle: got.ReceiptHandle, VisibilityTimeout: 0 });
    const [again] = (await sqs.receiveMessage({ QueueUrl, MessageSystemAttributeNames: ['All'] })).Messages;
    assert.equal(again.Attributes.ApproximateReceiveCount, '2');
    await sqs.purgeQueue({ QueueUrl });
}

async function consumeWhileTheLeaderDies(QueueUrl) {
    const sent = [];
    const received = [];
    const consumer = Consumer.create({
        queueUrl: QueueUrl, sqs, batchSize: 10, waitTimeSeconds: 1,
        handleMessageBatch: async (messages) => { received.push(...messages.map((one) => one.Body)); return messages; },
    });
    consumer.on('error', (error) => { throw error; });
    consumer.start();
    const entries = (batch, length) => Array.from({ length }, (_, n) => ({ Id: `${n}`, MessageBody: `${batch}-${n}` }));
    await assert.rejects(sqs.sendMessageBatch({ QueueUrl, Entries: entries(0, 11) }), TooManyEntriesInBatchRequest);
    for (let batch = 0, after = 0; after < 5; ++batch, after += fs.existsSync(process.env.KILLED)) {
        if (batch === 5) console.log('kill the leader of jobs');
        const Entries = entries(batch, 10);
        assert.equal((await sqs.sendMessageBatch({ QueueUrl, Entries })).Successful.length, 10);
        sent.push(...Entries.map((one) => one.MessageBody));
    }
    await new Promise((resolve) => consumer.on('empty', () => received.length >= sent.length && resolve()));
    consumer.stop();
    assert.deepEqual(received.sort(), sent.sort());
    const { Attributes } = await sqs.getQueueAttributes({ QueueUrl, AttributeNames: ['ApproximateNumberOfMessagesNotVisible'] });
    assert.deepEqual(Attributes, { ApproximateNumberOfMessagesNotVisible: '0' });
}

async function arnOf(QueueUrl) {
    return (await sqs.getQueueAttributes({ QueueUrl, AttributeNames: ['QueueArn'] })).Attributes.QueueArn;
}

async function until(isSo) {
    for (const deadline = Date.now() + 30_000; !(await isSo()); await sleep(20)) {
        assert.ok(Date.now() < deadline, `it does not come about: ${isSo}`);
    }
}

// Three consumers compete for four groups, and each message is sent twice.
async function consumeFifoWhileTheLeaderDies() {
    const { QueueUrl } = await sqs.createQueue({ QueueName: 'orders.fifo', Attributes: { FifoQueue: 'true' } });
    const received = { a: [], b: [], c: [], d: [] };
    const handleMessageBatch = async (messages) => {
        for (const one of messages) {
            await sleep(Number(one.Body) % 3);
            received[one.Attributes.MessageGroupId].push(Number(one.Body));
        }
        return messages;
    };
    const consumers = [1, 3, 10].map((batchSize) => Consumer.create({
        queueUrl: QueueUrl, sqs, batchSize, waitTimeSeconds: 1, messageSystemAttributeNames: ['MessageGroupId'],
        suppressFifoWarning: true, handleMessageBatch,
    }));
    for (const consumer of consumers) consumer.on('error', (error) => { throw error; }).start();
    const send = async (number) => (await sqs.sendMessageBatch({
        QueueUrl,
        Entries: Object.keys(received).map((Id) => (
            { Id, MessageBody: `${number}`, MessageGroupId: Id, MessageDeduplicationId: Id + number })),
    })).Successful.map((one) => one.MessageId);
    fs.rmSync(process.env.KILLED);
    const ids = [];
    for (let after = 0; after < 5; after += fs.existsSync(process.env.KILLED)) {
        if (ids.length === 5) console.log('kill the leader of orders.fifo');
        ids.push(await send(ids.length));
    }
    for (const number of ids.keys()) assert.deepEqual(await send(number), ids[number]);
    const AttributeNames = ['ApproximateNumberOfMessages', 'ApproximateNumberOfMessagesNotVisible'];
    await until(async () => Object.values((await sqs.getQueueAttributes({ QueueUrl, AttributeNames })).Attributes)
        .every((count) => count === '0'));
    for (const consumer of consumers) consumer.stop();
    for (const group of Object.values(received)) assert.deepEqual(group, [...ids.keys()]);
}

// A consumer fails at ten messages until they are dead letters, and succeeds after their redrive.
async function deadLetters() {
    const failed = (await sqs.createQueue({ QueueName: 'failed' })).QueueUrl;
    const SourceArn = await arnOf(failed);
    const RedrivePolicy = JSON.stringify({ deadLetterTargetArn: SourceArn, maxReceiveCount: 2 });
    const { QueueUrl } = await sqs.createQueue({ QueueName: 'risky', Attributes: { RedrivePolicy } });
    assert.deepEqual((await sqs.listDeadLetterSourceQueues({ QueueUrl: failed })).queueUrls, [QueueUrl]);
    const bodies = [...'0123456789'];
    await sqs.sendMessageBatch({ QueueUrl, Entries: bodies.map((Id) => ({ Id, MessageBody: Id })) });
    const [failures, finished] = [[], []];
    let isBroken = true;
    const consumer = Consumer.create({
        queueUrl: QueueUrl, sqs, waitTimeSeconds: 1, terminateVisibilityTimeout: true,
        handleMessage: async (message) => { assert.ok(!isBroken); return message; },
    });
    consumer.on('processing_error', (_, message) => failures.push(message.Body));
    consumer.on('message_processed', (message) => finished.push(message.Body));
    consumer.start();
    const counted = { QueueUrl: failed, AttributeNames: ['ApproximateNumberOfMessages'] };
    await until(async () => (await sqs.getQueueAttributes(counted)).Attributes.ApproximateNumberOfMessages === '10');
    assert.deepEqual(failures.sort(), [...bodies, ...bodies].sort());

    isBroken = false;
    const latest = async () => (await sqs.listMessageMoveTasks({ SourceArn })).Results[0];
    const { TaskHandle } = await sqs.startMessageMoveTask({ SourceArn, MaxNumberOfMessagesPerSecond: 1 });
    await assert.rejects(sqs.startMessageMoveTask({ SourceArn }), /already a task running/);
    assert.equal((await latest()).TaskHandle, TaskHandle);
    await sqs.cancelMessageMoveTask({ TaskHandle });
    await until(async () => (await latest()).Status === 'CANCELLED');
    const moved = (await latest()).ApproximateNumberOfMessagesMoved;
    await sqs.startMessageMoveTask({ SourceArn });
    await until(async () => (await latest()).Status === 'COMPLETED' && finished.length >= 10);
    consumer.stop();
    assert.equal(moved + (await latest()).ApproximateNumberOfMessagesMoved, 10);
    assert.deepEqual(finished.sort(), bodies);
}

async function story() {
    const QueueUrl = await queues();
    await oneMessage(QueueUrl);
    await consumeWhileTheLeaderDies(QueueUrl);
    await consumeFifoWhileTheLeaderDies();
    await deadLetters();
    await sqs.deleteQueue({ QueueUrl });
    await assert.rejects(sqs.sendMessage({ QueueUrl, MessageBody: 'x' }), QueueDoesNotExist);
}

story().then(() => process.exit(0));
