/// The dump file, and how structures get into it and out of it.
package io.leasehold.tools.dump;
