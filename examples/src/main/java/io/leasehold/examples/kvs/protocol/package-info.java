/// The memcached text protocol: its items, requests and responses, and a parser that works in bounded memory. Not exported.
package io.leasehold.examples.kvs.protocol;
