// The SDK for JavaScript, which speaks JSON and checks the digests of bodies, and sqs-consumer on top of it.
const assert = require('node:assert/strict');
const fs = require('node:fs');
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

async function story() {
    const QueueUrl = await queues();
    await oneMessage(QueueUrl);
    await consumeWhileTheLeaderDies(QueueUrl);
    await sqs.deleteQueue({ QueueUrl });
    await assert.rejects(sqs.sendMessage({ QueueUrl, MessageBody: 'x' }), QueueDoesNotExist);
}

story().then(() => process.exit(0));
