/// Pages that a process shows to others for reading, and the means to hand them over and take them back. It needs Linux.
package io.leasehold.rdma.internal.pages;
