/// The HTTP server of `node --http`.
package io.leasehold.tools.monitor;
