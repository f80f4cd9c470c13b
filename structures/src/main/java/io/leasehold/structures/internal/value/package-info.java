/// Keys, values and elements together with their stored bytes, and how they are compared.
package io.leasehold.structures.internal.value;
