"""Decodes an OTLP request with the official definitions, and prints its spans as JSON."""

import json
import sys
from pathlib import Path

from opentelemetry.proto.collector.trace.v1.trace_service_pb2 import ExportTraceServiceRequest

request = ExportTraceServiceRequest.FromString(Path(sys.argv[1]).read_bytes())
size = request.ByteSize()
request.DiscardUnknownFields()
assert len(request.SerializeToString()) == size, "the request has unknown fields"

spans = []
for resource in request.resource_spans:
    for span in (span for scope in resource.scope_spans for span in scope.spans):
        assert (len(span.trace_id), len(span.span_id)) == (16, 8), span
        assert 0 < span.start_time_unix_nano <= span.end_time_unix_nano, span
        fields = {
            "name": span.name,
            "trace": span.trace_id.hex(),
            "id": span.span_id.hex(),
            "parent": span.parent_span_id.hex(),
            "start": span.start_time_unix_nano,
            "failed": span.status.code == span.status.STATUS_CODE_ERROR,
        }
        for pair in [*resource.resource.attributes, *span.attributes]:
            fields[pair.key] = getattr(pair.value, str(pair.value.WhichOneof("value")))
        spans.append(fields)
json.dump(sorted(spans, key=lambda span: span["start"]), sys.stdout)
