package io.leasehold.tools.monitor;

import static java.nio.charset.StandardCharsets.UTF_8;

import com.google.common.collect.Streams;
import com.google.common.html.HtmlEscapers;
import com.google.common.io.Resources;
import io.leasehold.tools.Quantity;
import io.leasehold.tools.display.Terminal;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.Locale;
import java.util.NavigableMap;
import java.util.Objects;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/// Builds a page in one piece and without a script. All that it is given stays text. Not thread-safe.
final class Html {
    private static final int WIDTH = 340;
    private static final int HEIGHT = 80;
    private static final String STYLE = style();

    private final StringBuilder html = new StringBuilder();

    /// A cell that stands out.
    record Alarm(String text) {
    }

    /// @param top the value at the upper edge
    record Plot(String title, String current, NavigableMap<Instant, Long> values, long top, String topLabel) {
    }

    Html(String title) {
        html.append("""
                <!DOCTYPE html>
                <html lang="en"><head><meta charset="utf-8"><meta name="viewport" content="width=device-width">
                <meta http-equiv="refresh" content="10"><link rel="icon" href="data:,"><style>
                %s</style><title>%s</title></head><body><h1>%2$s</h1>
                """.formatted(STYLE, text(title)));
    }

    private static String style() {
        try {
            return Resources.toString(Objects.requireNonNull(Html.class.getResource("status.css")), UTF_8);
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }

    private static String text(Object value) {
        return value instanceof Alarm alarm ? "<strong>" + text(alarm.text) + "</strong>"
                : HtmlEscapers.htmlEscaper().escape(Terminal.harmless(value.toString()));
    }

    void paragraph(String style, String text) {
        html.append("<p class=\"%s\">%s</p>\n".formatted(style, text(text)));
    }

    /// @param failure why there are no rows; empty if nothing has failed
    void table(String title, String failure, List<String> head, Stream<List<?>> rows) {
        html.append("<h2>").append(text(title)).append("</h2>\n");
        String body = rows.map(cells -> Streams.zip(head.stream(), cells.stream(),
                        (label, cell) -> "<td data-label=\"" + text(label) + "\">" + text(cell) + "</td>")
                .collect(Collectors.joining("", "<tr>", "</tr>\n"))).collect(Collectors.joining());
        if (!failure.isEmpty()) {
            paragraph("trouble", failure);
        } else if (body.isEmpty()) {
            paragraph("note", "There are none.");
        } else {
            html.append("<table><thead><tr><th>%s</th></tr></thead>\n%s</table>\n"
                    .formatted(head.stream().map(Html::text).collect(Collectors.joining("</th><th>")), body));
        }
    }

    /// Draws plots side by side, all over the same time, which ends now.
    void plots(Instant first, Instant now, List<Plot> plots) {
        long spanNanos = Math.max(1, Duration.between(first, now).toNanos());
        html.append("<div class=\"plots\">");
        for (Plot plot : plots) {
            String points = plot.values.entrySet().stream().map(point -> String.format(Locale.ROOT, "%.1f,%.1f",
                    (double) WIDTH * Duration.between(first, point.getKey()).toNanos() / spanNanos,
                    HEIGHT * (1 - (double) point.getValue() / plot.top))).collect(Collectors.joining(" "));
            html.append(String.format(Locale.ROOT, """
                    <figure><figcaption>%s: %s</figcaption><svg role="img" aria-label="%1$s over time" viewBox="0 -18 %d %d">
                    <rect width="%3$d" height="%5$d"/><polyline points="%6$s"/><text y="-4">%7$s</text>
                    <text y="%8$d">%9$s ago</text><text x="%3$d" y="%8$d" text-anchor="end">now</text></svg></figure>
                    """, text(plot.title), text(plot.current), WIDTH, HEIGHT + 36, HEIGHT, points, text(plot.topLabel), HEIGHT + 15,
                    Quantity.time(spanNanos)));
        }
        html.append("</div>\n");
    }

    String finish() {
        return html + "</body></html>\n";
    }
}
