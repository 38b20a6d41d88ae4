<?php
// Debian's AsyncAws, which speaks the Query protocol.
require '/usr/share/php/AsyncAws/Sqs/autoload.php';

function expect($got, $wanted) {
    if ($got !== $wanted) throw new Exception(var_export([$got, $wanted], true));
}

$sqs = new AsyncAws\Sqs\SqsClient(['endpoint' => getenv('AWS_ENDPOINT_URL')]);
$queue = ['QueueUrl' => $sqs->createQueue(['QueueName' => 'jobs', 'Attributes' => ['VisibilityTimeout' => '300']])->getQueueUrl()];
expect(iterator_to_array($sqs->listQueues()), [$queue['QueueUrl']]);

$sent = [];
for ($after = 0; $after < 10; $after += (int)file_exists(getenv('KILLED'))) {
    if (count($sent) == 10) echo "kill the leader of jobs\n";
    $sent[] = $body = 'a & b ' . count($sent);
    expect($sqs->sendMessage($queue + ['MessageBody' => $body])->getMD5OfMessageBody(), md5($body));
}
$batch = $sqs->sendMessageBatch($queue + ['Entries' => [['Id' => 'a', 'MessageBody' => $sent[] = 'of a batch']]]);
expect($batch->getSuccessful()[0]->getId(), 'a');

$received = [];
while ($messages = $sqs->receiveMessage($queue + ['MaxNumberOfMessages' => 10, 'WaitTimeSeconds' => 1])->getMessages()) {
    foreach ($messages as $message) {
        $received[] = $message->getBody();
        $receipt = $queue + ['ReceiptHandle' => $message->getReceiptHandle()];
        $sqs->changeMessageVisibility($receipt + ['VisibilityTimeout' => 600])->resolve();
        $sqs->deleteMessage($receipt)->resolve();
    }
}
sort($sent);
sort($received);
expect($received, $sent);

$sqs->purgeQueue($queue)->resolve();
$sqs->deleteQueue($queue)->resolve();
expect($sqs->queueExists(['QueueName' => 'jobs'])->isSuccess(), false);

function bodies($queue, $wait) {
    global $sqs;
    $asked = $queue + ['MaxNumberOfMessages' => 10, 'VisibilityTimeout' => 0, 'WaitTimeSeconds' => $wait];
    return array_map(fn($message) => $message->getBody(), $sqs->receiveMessage($asked)->getMessages());
}

function fifo($name, $attributes) {
    global $sqs;
    $made = $sqs->createQueue(['QueueName' => $name, 'Attributes' => $attributes + ['FifoQueue' => 'true']]);
    return ['QueueUrl' => $made->getQueueUrl()];
}

$failed = fifo('failed.fifo', []);
$policy = ['deadLetterTargetArn' => 'arn:aws:sqs:eu-west-1:000000000000:failed.fifo', 'maxReceiveCount' => 1];
$orders = fifo('orders.fifo', ['RedrivePolicy' => json_encode($policy)]);
$send = fn($body) => $sqs->sendMessage(
    $orders + ['MessageBody' => $body, 'MessageGroupId' => $body[0], 'MessageDeduplicationId' => $body]
)->getMessageId();
$ids = array_map($send, ['a1', 'b1', 'a2']);
unlink(getenv('KILLED'));
echo "kill the leader of orders.fifo\n";
while (!file_exists(getenv('KILLED'))) usleep(100000);
expect($send('a1'), $ids[0]);
$send('a3');
$inOrder = ['a1', 'a2', 'a3', 'b1'];
expect(bodies($orders, 0), $inOrder);
expect(bodies($orders, 0), []);
expect(bodies($failed, 20), $inOrder);
passthru('quern redrive start failed.fifo');
expect(bodies($orders, 20), $inOrder);
expect(bodies($failed, 0), []);
