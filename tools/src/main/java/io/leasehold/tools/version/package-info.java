/// What the commands and the status page say of the build.
package io.leasehold.tools.version;
