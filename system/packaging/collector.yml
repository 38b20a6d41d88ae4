# For the OpenTelemetry Collector (contrib), on each node's machine. It follows the node's `trace_file`.
# Its user must be in the group `quern` to read that.
receivers:
  otlpjsonfile:
    include: [/var/log/quern/spans.json]
exporters:
  otlp:
    endpoint: ${env:OTEL_EXPORTER_OTLP_ENDPOINT}
service:
  pipelines:
    traces:
      receivers: [otlpjsonfile]
      exporters: [otlp]
