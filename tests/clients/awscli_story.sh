#!/bin/bash
# Debian's aws command line, which speaks the Query protocol.
set -euo pipefail

sqs() { aws --endpoint-url "$AWS_ENDPOINT_URL" --output text sqs "$@"; }
expect() { [ "$1" = "$2" ] || { echo "got '$1' instead of '$2'" && exit 1; }; }

url=$(sqs create-queue --queue-name jobs --attributes VisibilityTimeout=300)
expect "$(sqs list-queues --query QueueUrls)" "$url"
sqs send-message --queue-url "$url" --message-body 'a & b' --delay-seconds 1
receipt=$(sqs receive-message --queue-url "$url" --wait-time-seconds 20 --query 'Messages[0].ReceiptHandle')

echo "kill the leader of jobs"
sqs change-message-visibility --queue-url "$url" --receipt-handle "$receipt" --visibility-timeout 0
until [ -e "$KILLED" ]; do sleep 0.1; done
sqs send-message-batch --queue-url "$url" --entries Id=1,MessageBody=c Id=2,MessageBody=d
expect "$(sqs receive-message --queue-url "$url" --max-number-of-messages 10 --query 'sort(Messages[].Body)')" $'a & b\tc\td'

sqs purge-queue --queue-url "$url"
expect "$(sqs get-queue-attributes --queue-url "$url" --attribute-names All \
    --query Attributes.ApproximateNumberOfMessagesNotVisible)" 0
sqs delete-queue --queue-url "$url"
expect "$(sqs get-queue-url --queue-name jobs 2>&1 | grep -c NonExistentQueue)" 1

# Each call takes a second, so one FIFO queue shows order, deduplication and dead letters.
failed=$(sqs create-queue --queue-name failed.fifo --attributes FifoQueue=true)
policy='{\"deadLetterTargetArn\":\"arn:aws:sqs:eu-west-1:000000000000:failed.fifo\",\"maxReceiveCount\":1}'
url=$(sqs create-queue --queue-name orders.fifo \
    --attributes '{"FifoQueue":"true","ContentBasedDeduplication":"true","RedrivePolicy":"'"$policy"'"}')
entry() { echo "Id=$1,MessageBody=$1,MessageGroupId=${1:0:1}"; }
bodies() {
    sqs receive-message --queue-url "$1" --max-number-of-messages 10 --visibility-timeout 0 --wait-time-seconds "$2" \
        --query 'Messages[].Body'
}
sqs send-message-batch --queue-url "$url" --entries "$(entry a1)" "$(entry b1)" "$(entry a2)"
rm "$KILLED"
echo "kill the leader of orders.fifo"
until [ -e "$KILLED" ]; do sleep 0.1; done
sqs send-message-batch --queue-url "$url" --entries "$(entry a1)" "$(entry a3)"
expect "$(bodies "$url" 0)" $'a1\ta2\ta3\tb1'
expect "$(bodies "$url" 0)" None
expect "$(bodies "$failed" 20)" $'a1\ta2\ta3\tb1'
quern redrive start failed.fifo
expect "$(bodies "$url" 20)" $'a1\ta2\ta3\tb1'
