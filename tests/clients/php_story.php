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
