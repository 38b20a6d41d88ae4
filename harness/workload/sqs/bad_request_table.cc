// The cases of bad_requests.h.
#include "harness/workload/sqs/bad_requests.h"

namespace quern::harness::aws {

// A namespace of their own keeps these short names away from the other files of a unity build.
namespace cases {
namespace {

using enum BadRequest::Flags;

constexpr std::string_view missing = "MissingParameter";
constexpr std::string_view bad_value = "InvalidParameterValue";
constexpr std::string_view bad_name = "InvalidAttributeName";
constexpr std::string_view bad_setting = "InvalidAttributeValue";
constexpr std::string_view unsupported = "UnsupportedOperation";
constexpr std::string_view absent = "NonExistentQueue";
constexpr std::string_view no_resource = "ResourceNotFoundException";
constexpr std::string_view incomplete = "IncompleteSignature";
constexpr std::string_view mismatch = "SignatureDoesNotMatch";

constexpr std::string_view send_one = "SendMessage";
constexpr std::string_view send_batch = "SendMessageBatch";
constexpr std::string_view receive = "ReceiveMessage";
constexpr std::string_view change = "ChangeMessageVisibility";
constexpr std::string_view create = "CreateQueue";
constexpr std::string_view set = "SetQueueAttributes";
constexpr std::string_view permit = "AddPermission";
constexpr std::string_view start_task = "StartMessageMoveTask";

// clang-format off
#define QUERN_BODY(more) R"("MessageBody":"x",)" more
#define QUERN_ATTRIBUTE(name, type, member, value) \
    R"("MessageBody":"x","MessageAttributes":{")" name R"(":{"DataType":")" type R"(",")" member R"(":")" value R"("}})"
#define QUERN_RECEIPT R"("ReceiptHandle":"AQ<52:A>")"
#define QUERN_SETTING(name, value) R"("Attributes":{")" name R"(":")" value R"("})"
#define QUERN_POLICY(name, members) R"("Attributes":{")" name R"(":{)" members "}}"
#define QUERN_STATEMENT(members) QUERN_POLICY("Policy", R"("Statement":{)" members "}")
#define QUERN_PERMISSION(label, accounts, actions) \
    R"("Label":")" label R"(","AWSAccountIds":[)" accounts R"(],"Actions":[)" actions "]"
#define QUERN_ACCOUNT R"("111122223333")"

constexpr BadRequest invalid_table[] = {
    // The protocols.
    {"NoSuchAction", "", "InvalidAction"},
    {"sendmessage", R"("MessageBody":"x")", "InvalidAction"},
    {"ListQueues", "", "InvalidAction"},
    {create, R"("QueueName":"absent")", "InvalidAction"},
    {"GetCallerIdentity", "", "InvalidAction", no_queue},
    {"ListQueues", "", "InvalidAction", no_queue | sts},
    {"", "", "InvalidAction", json_only},
    {"", "Version=2012-11-05", "UnknownOperationException", query_only | raw},
    {send_one, R"({"MessageBody":)", "MalformedInput", json_only | raw},
    {send_one, R"({"MessageBody":"x"} 1)", "MalformedInput", json_only | raw},
    {send_one, R"(["MessageBody"])", "MalformedInput", json_only | raw},
    {send_one, R"({"MessageBody":"\ud800"})", "MalformedInput", json_only | raw},
    {send_one, R"("MessageBody":"x","MessageBody":"y")", "MalformedInput", json_only},
    {send_one, R"("MessageBody":"x","MessageBody":"y")", "MalformedQueryString", query_only},
    {"PurgeQueue", R"("a":<8:{"a":>1<8:}>)", "MalformedInput", json_only},
    {"PurgeQueue", R"("a":<8:{"a":>1<8:}>)", "MalformedQueryString", query_only},
    {"PurgeQueue", R"("a":<7:{"a":>1<7:}>)", absent},
    {"PurgeQueue", R"("a":[<4096,1>])", "MalformedInput", json_only},
    {"", "Action=PurgeQueue<2048:&a#=1>", "MalformedQueryString", query_only | raw},
    {"", "Action=ListQueues&QueueNamePrefix=%zz", "MalformedQueryString", query_only | raw},
    {"", "Action=ListQueues&QueueNamePrefix=%4", "MalformedQueryString", query_only | raw},
    {"", "Action=UntagQueue&QueueUrl=absent&TagKey.1=a&TagKey.01=b", bad_value, query_only | raw},

    // Queue URLs and names.
    {send_one, R"("MessageBody":"x")", missing, no_queue},
    {receive, "", missing, no_queue},
    {"DeleteQueue", R"("QueueUrl":"")", missing, no_queue},
    {"DeleteQueue", "", absent},
    {"PurgeQueue", "", absent},
    {"ListQueueTags", "", absent},
    {"ListQueueTags", R"("QueueUrl":"http://host/111122223333/q0")", absent, no_queue},
    {"GetQueueAttributes", R"("QueueUrl":"http://host/111122223333/q0")", absent, no_queue},
    {"GetQueueAttributes", R"("QueueUrl":"http://host/0000/q0")", absent, no_queue},
    {"GetQueueAttributes", R"("QueueUrl":"http://host/q0")", absent, no_queue},
    {"GetQueueAttributes", R"("QueueUrl":"http://host/000000000000/q 0")", absent, no_queue},
    {"GetQueueUrl", "", missing, no_queue},
    {"GetQueueUrl", R"("QueueName":"absent")", absent, no_queue},
    {"GetQueueUrl", R"("QueueName":"q 0")", absent, no_queue},
    {"GetQueueUrl", R"("QueueName":"q0","QueueOwnerAWSAccountId":"111122223333")", absent, no_queue},
    {"GetQueueUrl", R"("QueueName":"q0","QueueOwnerAWSAccountId":"0")", absent, no_queue},
    {create, "", missing, no_queue},
    {create, R"("QueueName":"<81:n>")", bad_value, no_queue},
    {create, R"("QueueName":"a b")", bad_value, no_queue},
    {create, R"("QueueName":"absent.fifo")", bad_value, no_queue},
    {create, R"("QueueName":"absent",)" QUERN_SETTING("FifoQueue", "true"), bad_value, no_queue},
    {create, R"("QueueName":"<76:n>.fifo",)" QUERN_SETTING("FifoQueue", "true"), bad_value, no_queue},
    {create, R"("QueueName":"<80:n>",)" QUERN_SETTING("Colour", "red"), bad_name, no_queue},
    {create, R"("QueueName":"absent",)" QUERN_SETTING("DelaySeconds", "901"), bad_setting, no_queue},
    {create, R"("QueueName":"absent","tags":{"<129:k>":"v"})", bad_value, no_queue},

    // Sends.
    {send_one, "", missing, entry},
    {send_one, R"("MessageBody":"")", missing, entry},
    {send_one, R"("MessageBody":{"a":"b"})", bad_value, entry},
    {send_one, R"("MessageBody":"a\u0000b")", "InvalidMessageContents", entry},
    {send_one, R"("MessageBody":"<8:a>\u001f<8:a>")", "InvalidMessageContents", entry},
    {send_one, R"("MessageBody":"\ufffe")", "InvalidMessageContents", entry},
    {"", "Action=SendMessage&QueueUrl=absent&MessageBody=%C3", "InvalidMessageContents", query_only | raw},
    {send_one, R"("MessageBody":"\t\n\r \ud7ff\ue000\ufffd\udbff\udfff")", absent, entry},
    {send_one, R"("MessageBody":"<1024:<1024:x>>y")", bad_value, large},
    {send_one, R"("MessageBody":"<1024:<1024:x>>")", absent, large},
    {send_one, QUERN_BODY(R"("DelaySeconds":-1)"), bad_value, entry},
    {send_one, QUERN_BODY(R"("DelaySeconds":901)"), bad_value, entry},
    {send_one, QUERN_BODY(R"("DelaySeconds":900)"), absent, entry},
    {send_one, QUERN_BODY(R"("DelaySeconds":1.5)"), bad_value, entry},
    {send_one, QUERN_BODY(R"("DelaySeconds":"soon")"), bad_value, entry},
    {send_one, QUERN_BODY(R"("MessageDeduplicationId":"d")"), bad_value, entry},
    {send_one, QUERN_BODY(R"("MessageGroupId":"")"), bad_value, entry},
    {send_one, QUERN_BODY(R"("MessageGroupId":"a b")"), bad_value, entry},
    {send_one, QUERN_BODY(R"("MessageGroupId":"<129:g>")"), bad_value, entry | fifo},
    {send_one, QUERN_BODY(R"("MessageGroupId":"g","MessageDeduplicationId":"<129:d>")"), bad_value, entry | fifo},
    {send_one, QUERN_BODY(R"("MessageGroupId":"<128:~>","MessageDeduplicationId":"<128:!>")"), absent, entry | fifo},
    {send_one, QUERN_BODY(R"("MessageGroupId":"g","DelaySeconds":1)"), bad_value, entry | fifo},
    {send_one, QUERN_BODY(R"("MessageDeduplicationId":"d")"), missing, fifo},

    // Message attributes.
    {send_one, QUERN_BODY(R"("MessageAttributes":{<11,"a#":{"DataType":"String","StringValue":"v"}>})"),
     bad_value, entry},
    {send_one, QUERN_BODY(R"("MessageAttributes":{<10,"a#":{"DataType":"String","StringValue":"v"}>})"), absent, entry},
    {send_one, QUERN_BODY(R"("MessageAttributes":{<2,"a":{"DataType":"String","StringValue":"v"}>})"),
     bad_value, query_only},
    {send_one, QUERN_BODY(R"("MessageAttributes":"a")"), bad_value, json_only | entry},
    {send_one, QUERN_ATTRIBUTE("<257:n>", "String", "StringValue", "v"), bad_value, entry},
    {send_one, QUERN_ATTRIBUTE("<256:n>", "String.<249:t>", "StringValue", "v"), absent, entry},
    {send_one, QUERN_ATTRIBUTE("a", "String.<250:t>", "StringValue", "v"), bad_value, entry},
    {send_one, QUERN_ATTRIBUTE("", "String", "StringValue", "v"), bad_value, entry},
    {send_one, QUERN_ATTRIBUTE("a b", "String", "StringValue", "v"), bad_value, entry},
    {send_one, QUERN_ATTRIBUTE(".a", "String", "StringValue", "v"), bad_value, entry},
    {send_one, QUERN_ATTRIBUTE("a.", "String", "StringValue", "v"), bad_value, entry},
    {send_one, QUERN_ATTRIBUTE("a..b", "String", "StringValue", "v"), bad_value, entry},
    {send_one, QUERN_ATTRIBUTE("AWS.a", "String", "StringValue", "v"), bad_value, entry},
    {send_one, QUERN_ATTRIBUTE("amazon.a", "String", "StringValue", "v"), bad_value, entry},
    {send_one, QUERN_ATTRIBUTE("a", "Text", "StringValue", "v"), bad_value, entry},
    {send_one, QUERN_ATTRIBUTE("a", "String.", "StringValue", "v"), bad_value, entry},
    {send_one, QUERN_ATTRIBUTE("a", "String", "StringValue", ""), bad_value, entry},
    {send_one, QUERN_ATTRIBUTE("a", "String", "StringValue", R"(\u0001)"), bad_value, entry},
    {send_one, QUERN_ATTRIBUTE("a", "String", "BinaryValue", "AAE="), bad_value, entry},
    {send_one, QUERN_ATTRIBUTE("a", "Number", "StringValue", "1x"), bad_value, entry},
    {send_one, QUERN_ATTRIBUTE("a", "Number.float", "StringValue", "-1.5e+10"), absent, entry},
    {send_one, QUERN_ATTRIBUTE("a", "Binary", "BinaryValue", "AA!="), bad_value, entry},
    {send_one, QUERN_BODY(R"("MessageSystemAttributes":{"SenderId":{"DataType":"String","StringValue":"v"}})"),
     bad_value, entry},
    {send_one, QUERN_BODY(R"("MessageSystemAttributes":{"AWSTraceHeader":{"DataType":"Number","StringValue":"1"}})"),
     bad_value, entry},

    // Batches.
    {send_batch, "", "EmptyBatchRequest"},
    {"DeleteMessageBatch", R"("Entries":[])", "EmptyBatchRequest"},
    {"ChangeMessageVisibilityBatch", R"("Entries":[])", "EmptyBatchRequest"},
    {send_batch, R"("Entries":"a")", bad_value, json_only},
    {send_batch, R"("Entries":[<11,{"Id":"e#","MessageBody":"x"}>])", "TooManyEntriesInBatchRequest"},
    {send_batch, R"("Entries":[<10,{"Id":"<79:e>#","MessageBody":"x"}>])", absent},
    {"DeleteMessageBatch", R"("Entries":[<11,{"Id":"e#",)" QUERN_RECEIPT "}>]", "TooManyEntriesInBatchRequest"},
    {send_batch, R"("Entries":[<2,{"Id":"e","MessageBody":"x"}>])", "BatchEntryIdsNotDistinct"},
    {"DeleteMessageBatch", R"("Entries":[<3,{"Id":"e#"}>,{"Id":"e0"}])", "BatchEntryIdsNotDistinct"},
    {send_batch, R"("Entries":[{"Id":"<81:e>","MessageBody":"x"}])", "InvalidBatchEntryId"},
    {send_batch, R"("Entries":[{"MessageBody":"x"}])", "InvalidBatchEntryId"},
    {"ChangeMessageVisibilityBatch", R"("Entries":[{"Id":"a.b"}])", "InvalidBatchEntryId"},
    {send_batch, R"("Entries":[{"Id":"a","MessageBody":"<1024:<1024:x>>"},{"Id":"b","MessageBody":"y"}])",
     "BatchRequestTooLong", large},
    {send_batch, R"("Entries":[{"Id":"a","MessageBody":"x","MessageGroupId":"g"},{"Id":"b","MessageBody":"x"}])",
     bad_value, fifo},

    // Receives.
    {receive, R"("MaxNumberOfMessages":0)", bad_value},
    {receive, R"("MaxNumberOfMessages":11)", bad_value},
    {receive, R"("MaxNumberOfMessages":"all")", bad_value},
    {receive, R"("WaitTimeSeconds":-1)", bad_value},
    {receive, R"("WaitTimeSeconds":21)", bad_value},
    {receive, R"("VisibilityTimeout":-1)", bad_value},
    {receive, R"("VisibilityTimeout":43201)", bad_value},
    {receive, R"("MaxNumberOfMessages":10,"WaitTimeSeconds":20,"VisibilityTimeout":43200)", absent},
    {receive, R"("MessageAttributeNames":[<101,"a#">])", bad_value},
    {receive, R"("MessageSystemAttributeNames":[<101,"a#">])", bad_value},
    {receive, R"("MessageAttributeNames":[<100,"a#">])", absent},
    {receive, R"("AttributeNames":"All")", bad_value, json_only},
    {receive, R"("ReceiveRequestAttemptId":"<129:a>")", bad_value, fifo},
    {receive, R"("ReceiveRequestAttemptId":"a b")", bad_value, fifo},
    {receive, R"("ReceiveRequestAttemptId":"<128:a>")", absent, fifo},

    // Receipts.
    {"DeleteMessage", "", missing, entry},
    {"DeleteMessage", R"("ReceiptHandle":"garbage")", "ReceiptHandleIsInvalid", entry},
    {"DeleteMessage", R"("ReceiptHandle":"AQ<53:A>")", "ReceiptHandleIsInvalid", entry},
    {"DeleteMessage", R"("ReceiptHandle":"AQ<51:A>B")", "ReceiptHandleIsInvalid", entry},
    {change, R"("VisibilityTimeout":0)", missing, entry},
    {change, R"("ReceiptHandle":"garbage","VisibilityTimeout":43200)", "ReceiptHandleIsInvalid", entry},
    {change, QUERN_RECEIPT, missing, entry},
    {change, QUERN_RECEIPT R"(,"VisibilityTimeout":-1)", bad_value, entry},
    {change, QUERN_RECEIPT R"(,"VisibilityTimeout":43201)", bad_value, entry},

    // Queue attributes.
    {"GetQueueAttributes", R"("AttributeNames":["All","Colour"])", bad_name},
    {"GetQueueAttributes", R"("AttributeNames":["FifoQueue"])", bad_name},
    {"GetQueueAttributes", R"("AttributeNames":["FifoQueue","KmsMasterKeyId"])", absent, fifo},
    {set, "", missing},
    {set, QUERN_SETTING("Colour", "red"), bad_name},
    {set, QUERN_SETTING("QueueArn", "$absent"), bad_name},
    {set, QUERN_SETTING("DelaySeconds", "-1"), bad_setting},
    {set, QUERN_SETTING("DelaySeconds", "901"), bad_setting},
    {set, QUERN_SETTING("DelaySeconds", ""), bad_setting},
    {set, QUERN_SETTING("MaximumMessageSize", "1023"), bad_setting},
    {set, QUERN_SETTING("MaximumMessageSize", "1048577"), bad_setting},
    {set, QUERN_SETTING("MessageRetentionPeriod", "59"), bad_setting},
    {set, QUERN_SETTING("MessageRetentionPeriod", "1209601"), bad_setting},
    {set, QUERN_SETTING("ReceiveMessageWaitTimeSeconds", "-1"), bad_setting},
    {set, QUERN_SETTING("ReceiveMessageWaitTimeSeconds", "21"), bad_setting},
    {set, QUERN_SETTING("VisibilityTimeout", "-1"), bad_setting},
    {set, QUERN_SETTING("VisibilityTimeout", "43201"), bad_setting},
    {set, R"("Attributes":{"DelaySeconds":"0","MaximumMessageSize":"1024","MessageRetentionPeriod":"60",)"
          R"("ReceiveMessageWaitTimeSeconds":"0","VisibilityTimeout":"0"})", absent},
    {set, R"("Attributes":{"DelaySeconds":"900","MaximumMessageSize":"1048576","MessageRetentionPeriod":"1209600",)"
          R"("ReceiveMessageWaitTimeSeconds":"20","VisibilityTimeout":"43200"})", absent},
    {set, QUERN_SETTING("KmsDataKeyReusePeriodSeconds", "59"), bad_setting},
    {set, QUERN_SETTING("KmsDataKeyReusePeriodSeconds", "86401"), bad_setting},
    {set, QUERN_SETTING("KmsMasterKeyId", "alias/aws/sqs"), unsupported},
    {set, QUERN_SETTING("SqsManagedSseEnabled", "yes"), bad_setting},
    {set, QUERN_SETTING("QuernLateDeletes", "yes"), bad_setting},
    {set, QUERN_SETTING("QuernLateDeletes", "accept"), bad_name, fifo},
    {set, QUERN_SETTING("FifoQueue", "true"), bad_name},
    {set, QUERN_SETTING("ContentBasedDeduplication", "true"), bad_name},
    {set, QUERN_SETTING("DeduplicationScope", "queue"), bad_name},
    {set, QUERN_SETTING("FifoThroughputLimit", "perQueue"), bad_name},
    {set, QUERN_SETTING("FifoQueue", "false"), bad_setting, fifo},
    {set, QUERN_SETTING("ContentBasedDeduplication", "yes"), bad_setting, fifo},
    {set, QUERN_SETTING("ContentBasedDeduplication", "True"), absent, fifo},
    {set, QUERN_SETTING("DeduplicationScope", "account"), bad_setting, fifo},
    {set, QUERN_SETTING("FifoThroughputLimit", "none"), bad_setting, fifo},

    // Redrive policies.
    {set, QUERN_SETTING("RedrivePolicy", "{"), bad_value},
    {set, QUERN_POLICY("RedrivePolicy", R"("maxReceiveCount":1)"), bad_value},
    {set, QUERN_POLICY("RedrivePolicy", R"("deadLetterTargetArn":"$q0")"), bad_value},
    {set, QUERN_POLICY("RedrivePolicy", R"("deadLetterTargetArn":"$q0","maxReceiveCount":1,"a":1)"), bad_value},
    {set, QUERN_POLICY("RedrivePolicy", R"("deadLetterTargetArn":"$q0","maxReceiveCount":0)"), bad_value},
    {set, QUERN_POLICY("RedrivePolicy", R"("deadLetterTargetArn":"$q0","maxReceiveCount":1001)"), bad_value},
    {set, QUERN_POLICY("RedrivePolicy", R"("deadLetterTargetArn":"$q0","maxReceiveCount":1000)"), absent},
    {set, QUERN_POLICY("RedrivePolicy", R"("deadLetterTargetArn":"q0","maxReceiveCount":1)"), bad_value},
    {set, QUERN_POLICY("RedrivePolicy", R"("deadLetterTargetArn":"arn:aws:sqs:r:111122223333:q0","maxReceiveCount":1)"),
     bad_value},
    {set, QUERN_SETTING("RedriveAllowPolicy", "{"), bad_setting},
    {set, QUERN_POLICY("RedriveAllowPolicy", R"("redrivePermission":"some")"), bad_setting},
    {set, QUERN_POLICY("RedriveAllowPolicy", R"("redrivePermission":"allowAll","a":1)"), bad_setting},
    {set, QUERN_POLICY("RedriveAllowPolicy", R"("redrivePermission":"byQueue")"), bad_value},
    {set, QUERN_POLICY("RedriveAllowPolicy", R"("redrivePermission":"denyAll","sourceQueueArns":["$q0"])"), bad_value},
    {set, QUERN_POLICY("RedriveAllowPolicy", R"("redrivePermission":"byQueue","sourceQueueArns":["q0"])"), bad_value},
    {set, QUERN_POLICY("RedriveAllowPolicy", R"("redrivePermission":"byQueue","sourceQueueArns":[<11,"$q#">])"),
     bad_value},
    {set, QUERN_POLICY("RedriveAllowPolicy", R"("redrivePermission":"byQueue","sourceQueueArns":[<10,"$q#">])"),
     absent},

    // Access policies.
    {set, QUERN_SETTING("Policy", "[]"), bad_setting},
    {set, QUERN_POLICY("Policy", R"("Version":"2020-01-01")"), bad_setting},
    {set, QUERN_POLICY("Policy", R"("Comment":"a")"), bad_setting},
    {set, QUERN_POLICY("Policy", R"("Id":"<8192:i>")"), "OverLimit"},
    {set, QUERN_POLICY("Policy", R"("Statement":[<21,{"Effect":"Allow"}>])"), "OverLimit"},
    {set, QUERN_POLICY("Policy", R"("Statement":[<20,{"Effect":"Allow","Condition":{}}>])"), absent},
    {set, QUERN_STATEMENT(R"("Effect":"Permit")"), bad_setting},
    {set, QUERN_STATEMENT(R"("Effect":"Allow","Action":1)"), bad_setting},
    {set, QUERN_STATEMENT(R"("Effect":"Allow","Resource":[])"), bad_setting},
    {set, QUERN_STATEMENT(R"("Effect":"Deny","Principal":"*","Action":"sqs:*","Condition":{"StringNotEquals":{"aws:SourceVpce":"v"}})"), unsupported},
    {set, QUERN_STATEMENT(R"("Effect":"Deny","Principal":"*","Action":"sqs:*","Resource":"absent")"), unsupported},
    {set, QUERN_STATEMENT(R"("Effect":"Deny","Principal":"*","Action":"sqs:*","Resource":"$${name}")"), unsupported},
    {set, QUERN_STATEMENT(R"("Effect":"Deny","Action":"sqs:*")"), unsupported},
    {set, QUERN_STATEMENT(R"("Effect":"Deny","Principal":"*","Action":"sqs:TagQueue")"), unsupported},
    {set, QUERN_STATEMENT(R"("Effect":"Deny","Principal":"*","Action":"sqs:Fly")"), unsupported},
    {set, QUERN_STATEMENT(R"("Effect":"Deny","Principal":"*","Action":"sqs:Send*","Resource":"$absent")"), absent},
    {permit, R"("AWSAccountIds":["111122223333"],"Actions":["*"])", missing},
    {permit, QUERN_PERMISSION("<81:l>", QUERN_ACCOUNT, R"("*")"), bad_value},
    {permit, QUERN_PERMISSION("a.b", QUERN_ACCOUNT, R"("*")"), bad_value},
    {permit, QUERN_PERMISSION("l", "", R"("*")"), missing},
    {permit, QUERN_PERMISSION("l", QUERN_ACCOUNT, ""), missing},
    {permit, QUERN_PERMISSION("l", R"("11112222333")", R"("*")"), bad_value},
    {permit, QUERN_PERMISSION("l", "<51," QUERN_ACCOUNT ">", R"("*")"), "OverLimit"},
    {permit, QUERN_PERMISSION("l", QUERN_ACCOUNT, R"(<8,"SendMessage">)"), "OverLimit"},
    {permit, QUERN_PERMISSION("<80:l>", "<50," QUERN_ACCOUNT ">", R"(<7,"SendMessage">)"), absent},
    {permit, QUERN_PERMISSION("l", QUERN_ACCOUNT, R"("Fly")"), bad_value},
    {permit, QUERN_PERMISSION("l", QUERN_ACCOUNT, R"("DeleteQueue")"), bad_value},
    {permit, QUERN_PERMISSION("l", QUERN_ACCOUNT, R"("SetQueueAttributes")"), bad_value},
    {"RemovePermission", "", missing},
    {"RemovePermission", R"("Label":"a b")", bad_value},

    // Tags and listings.
    {"TagQueue", "", missing},
    {"TagQueue", R"("Tags":{"":"v"})", bad_value},
    {"TagQueue", R"("Tags":{"<129:k>":"v"})", bad_value},
    {"TagQueue", R"("Tags":{"k":"<257:v>"})", bad_value},
    {"TagQueue", R"("Tags":{"k":"a\nb"})", bad_value},
    {"TagQueue", R"("Tags":{<51,"k#":"v">})", bad_value},
    {"TagQueue", R"("Tags":{<49,"k#":"">,"<128:k>":"<256:v>"})", absent},
    {"UntagQueue", "", missing},
    {"ListQueues", R"("MaxResults":0)", bad_value, no_queue},
    {"ListQueues", R"("MaxResults":1001)", bad_value, no_queue},
    {"ListQueues", R"("NextToken":"garbage")", bad_value, no_queue},
    {"ListDeadLetterSourceQueues", R"("MaxResults":1001)", bad_value},
    {"ListDeadLetterSourceQueues", R"("NextToken":"YSBi")", bad_value},
    {"ListDeadLetterSourceQueues", R"("MaxResults":1000)", absent},

    // Move tasks.
    {start_task, "", missing, no_queue},
    {start_task, R"("SourceArn":"absent")", bad_value, no_queue},
    {start_task, R"("SourceArn":"arn:aws:sns:r:000000000000:absent")", bad_value, no_queue},
    {start_task, R"("SourceArn":"arn:aws:sqs:r:111122223333:q0")", no_resource, no_queue},
    {start_task, R"("SourceArn":"$absent","DestinationArn":"q0")", bad_value, no_queue},
    {start_task, R"("SourceArn":"$absent","MaxNumberOfMessagesPerSecond":0)", bad_value, no_queue},
    {start_task, R"("SourceArn":"$absent","MaxNumberOfMessagesPerSecond":501)", bad_value, no_queue},
    {start_task, R"("SourceArn":"$absent","MaxNumberOfMessagesPerSecond":1)", no_resource, no_queue},
    {start_task, R"("SourceArn":"$absent","MaxNumberOfMessagesPerSecond":500)", no_resource, no_queue},
    {"CancelMessageMoveTask", "", missing, no_queue},
    {"CancelMessageMoveTask", R"("TaskHandle":"garbage")", bad_value, no_queue},
    {"CancelMessageMoveTask", R"("TaskHandle":"e30=")", bad_value, no_queue},
    {"ListMessageMoveTasks", "", missing, no_queue},
    {"ListMessageMoveTasks", R"("SourceArn":"$absent","MaxResults":0)", bad_value, no_queue},
    {"ListMessageMoveTasks", R"("SourceArn":"$absent","MaxResults":11)", bad_value, no_queue},
    {"ListMessageMoveTasks", R"("SourceArn":"$absent","MaxResults":10)", no_resource, no_queue},
};

constexpr std::string_view genuine = R"("MessageBody":"genuine")";
#define QUERN_EDIT(error, flags, from, to) {send_one, genuine, error, flags, Forgery::edited, from, to}

constexpr BadRequest forged_table[] = {
    {send_one, genuine, mismatch, 0, Forgery::wrong_secret},
    {send_one, genuine, mismatch, presigned, Forgery::wrong_secret},
    {send_one, genuine, mismatch, 0, Forgery::unknown_key},
    {send_one, genuine, mismatch, 0, Forgery::altered_body},
    {send_one, genuine, incomplete, json_only, Forgery::unsigned_target},
    {send_one, genuine, incomplete, 0, Forgery::unsigned_host},
    {send_one, genuine, "400", 0, Forgery::smuggled},
    // The gateway answers this action at once, so the Date of its response tells whether the time was wrong.
    {"GetCallerIdentity", "", mismatch, no_queue | sts, Forgery::too_old},
    {"GetCallerIdentity", "", mismatch, no_queue | sts, Forgery::too_new},
    {"GetCallerIdentity", "", mismatch, no_queue | sts | presigned, Forgery::expired_url},

    QUERN_EDIT(mismatch, json_only, "AmazonSQS.SendMessage", "AmazonSQS.PurgeQueue"),
    QUERN_EDIT(mismatch, 0, "POST / ", "POST /000000000000/absent "),
    QUERN_EDIT(mismatch, 0, "POST / ", "POST /?a=b "),
    QUERN_EDIT(mismatch, 0, "host: sqs", "host: other"),
    QUERN_EDIT("InvalidAction", 0, "/sqs/aws4", "/s3/aws4"),
    QUERN_EDIT(mismatch, 0, "Signature=", "Signature=0"),
    QUERN_EDIT(mismatch, presigned, "Expires=604800", "Expires=604799"),
    QUERN_EDIT("MissingAuthenticationToken", 0, "Authorization:", "X-Authorization:"),
    QUERN_EDIT(incomplete, 0, "AWS4-HMAC-SHA256", "AWS4-HMAC-SHA512"),
    QUERN_EDIT(incomplete, 0, "aws4_request", "aws5_request"),
    QUERN_EDIT(incomplete, 0, "Signature=", "Signed="),
    QUERN_EDIT(incomplete, 0, "SignedHeaders=", "SignedHeaders=x-amz-date;"),
    QUERN_EDIT(incomplete, 0, "content-type:", "x-content-type:"),
    QUERN_EDIT(incomplete, 0, "x-amz-date: ", "x-amz-date: 0"),
    QUERN_EDIT(incomplete, 0, "host:", "x-amz-date: 20260101T000000Z\r\nhost:"),
    QUERN_EDIT(incomplete, json_only, "host:", "x-amz-target: AmazonSQS.PurgeQueue\r\nhost:"),
    QUERN_EDIT(incomplete, 0, "POST / ", "POST /?X-Amz-Signature=0 "),
    QUERN_EDIT(incomplete, presigned, "X-Amz-Credential=", "X-Amz-Key="),
    QUERN_EDIT(incomplete, presigned, "AWS4-HMAC-SHA256", "AWS4-HMAC-SHA512"),
    QUERN_EDIT(incomplete, presigned, "Expires=604800", "Expires=604801"),
    QUERN_EDIT(incomplete, presigned, "Expires=604800", "Expires=0"),

    QUERN_EDIT("405", 0, "POST /", "PUT /"),
    QUERN_EDIT("400", 0, "POST /", "POST http://other/"),
    QUERN_EDIT("400", 0, "host:", "host: other\r\nhost:"),
    QUERN_EDIT("400", 0, "host:", "a: b\nhost:"),
    QUERN_EDIT("400", 0, "host:", "a: b\r\n c\r\nhost:"),
    QUERN_EDIT("400", 0, "Content-Length:", "Content-Length: 0\r\nContent-Length:"),
    QUERN_EDIT("413", 0, "Content-Length: ", "Content-Length: 7000000\r\nx-length: "),
    QUERN_EDIT("417", 0, "host:", "Expect: nothing\r\nhost:"),
    QUERN_EDIT("431", 0, "host:", "a: <8192:a>\r\nhost:"),
    QUERN_EDIT("431", 0, "host:", "<100:a#: b\r\n>host:"),
};

#undef QUERN_BODY
#undef QUERN_ATTRIBUTE
#undef QUERN_RECEIPT
#undef QUERN_SETTING
#undef QUERN_POLICY
#undef QUERN_STATEMENT
#undef QUERN_PERMISSION
#undef QUERN_ACCOUNT
#undef QUERN_EDIT
// clang-format on

}  // namespace
}  // namespace cases

std::span<const BadRequest> invalid_requests() { return cases::invalid_table; }
std::span<const BadRequest> forged_requests() { return cases::forged_table; }

}  // namespace quern::harness::aws
