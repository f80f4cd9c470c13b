/// The command-line rules that the examples share.
package io.leasehold.examples.cli;
