/// Operates a whole deployment under load, and judges what its clients see. It uses only the public API and the commands.
@NullMarked
package io.leasehold.trials.rehearsal;

import org.jspecify.annotations.NullMarked;
