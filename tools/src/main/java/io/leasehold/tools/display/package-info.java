/// Shows stored values to a person, without the classes of the program that stored them.
package io.leasehold.tools.display;
