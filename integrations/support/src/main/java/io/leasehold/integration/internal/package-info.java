/// What the integrations with other frameworks share. It is no API.
@NullMarked
package io.leasehold.integration.internal;

import org.jspecify.annotations.NullMarked;
