/// What all kinds of structure have in common: how a client opens, recognises and destroys one by its name.
package io.leasehold.structures.internal.client.type;
