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
