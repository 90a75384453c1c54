#!/usr/bin/env python3
"""Writes the seeds of s3_response_fuzzer into the directory that the argument names."""
from make_sasl_corpus import write_corpora

if __name__ == "__main__":
    write_corpora({
        "listing": b'<?xml version="1.0"?><ListBucketResult xmlns="x"><IsTruncated>true</IsTruncated>'
                   b"<Contents><Key>p/b&amp;</Key><Size>1</Size></Contents><!-- c -->"
                   b"<Contents><Key><![CDATA[p/c]]></Key><Size>0</Size><Owner/></Contents>"
                   b"<NextContinuationToken>t</NextContinuationToken></ListBucketResult>",
        "error": b"<Error><Code>AccessDenied</Code><Message>hunter2&#10;&#x1b;</Message><Region>r</Region></Error>",
    })
