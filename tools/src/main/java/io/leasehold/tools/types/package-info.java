/// What the command line does with each kind of structure.
package io.leasehold.tools.types;
