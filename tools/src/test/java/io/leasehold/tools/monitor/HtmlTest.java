package io.leasehold.tools.monitor;

import static org.assertj.core.api.Assertions.assertThat;

import org.junit.jupiter.api.Test;

final class HtmlTest {
    @Test
    void aNameCannotReverseItsLine() {
        String override = Character.toString(0x202e);
        assertThat(new Html("left" + override + "right").finish()).contains("left\\u202eright").doesNotContain(override);
    }
}
