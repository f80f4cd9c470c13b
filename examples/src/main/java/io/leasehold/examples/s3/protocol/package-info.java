/// What S3's clients send and expect: requests, signatures, bodies, XML and errors. Nothing here knows of sockets or of remote memory.
package io.leasehold.examples.s3.protocol;
