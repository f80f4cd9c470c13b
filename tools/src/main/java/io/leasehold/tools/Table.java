package io.leasehold.tools;

import io.leasehold.tools.display.Terminal;
import java.util.ArrayList;
import java.util.List;

/// Rows of text in columns that are as wide as they have to be, all but the first flush right.
final class Table {
    private static final String GAP = "  ";

    private final List<List<String>> rows = new ArrayList<>();

    Table(String... head) {
        rows.add(List.of(head));
    }

    void row(List<String> cells) {
        rows.add(cells.stream().map(Terminal::harmless).toList());
    }

    /// The lines; a row with fewer cells than the head ends early, with its last cell as long as it is.
    List<String> lines() {
        int[] widths = new int[rows.getFirst().size()];
        for (List<String> row : rows) {
            // What does not end in the last column is a remark, and takes the room that it needs.
            int measured = row.size() == widths.length ? row.size() : row.size() - 1;
            for (int i = 0; i < measured; i++) {
                widths[i] = Math.max(widths[i], row.get(i).length());
            }
        }
        return rows.stream().map(row -> line(row, widths)).toList();
    }

    private static String line(List<String> row, int[] widths) {
        StringBuilder line = new StringBuilder();
        for (int i = 0; i < row.size(); i++) {
            String cell = row.get(i);
            boolean isRemark = i == row.size() - 1 && row.size() < widths.length;
            int fill = isRemark ? 0 : widths[i] - cell.length();
            line.append(i == 0 ? "" : GAP);
            line.append(i == 0 || isRemark ? cell + " ".repeat(fill) : " ".repeat(fill) + cell);
        }
        return line.toString().stripTrailing();
    }
}
