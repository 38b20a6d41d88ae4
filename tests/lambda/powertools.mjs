// Lambda handlers that use Powertools for AWS Lambda.
import {
    BatchProcessor,
    EventType,
    SqsFifoPartialProcessorAsync,
    processPartialResponse,
} from "@aws-lambda-powertools/batch";
import orders from "./orders.cjs";

const charge = async (record) => orders.charge(record);
const processor = new BatchProcessor(EventType.SQS);
const fifoProcessor = new SqsFifoPartialProcessorAsync();

export const standard = (event, context) => processPartialResponse(event, charge, processor, { context });
export const fifo = (event, context) => processPartialResponse(event, charge, fifoProcessor, { context });

export async function dropsTheResponse(event, context) {
    await processPartialResponse(event, charge, processor, { context, throwOnFullBatchFailure: false });
}
