/// A simulated disk for a real process on Linux, which can be slow, hang, fail, fill up and lose power.
@NullMarked
package io.leasehold.rig.disk;

import org.jspecify.annotations.NullMarked;
