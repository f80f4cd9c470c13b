/// The library's own object types. As with a user's, clients need their codecs, and replicas run their operations.
package io.leasehold.structures.internal.object;
