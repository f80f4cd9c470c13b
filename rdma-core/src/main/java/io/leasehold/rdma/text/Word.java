package io.leasehold.rdma.text;

import java.text.Normalizer;
import java.util.List;
import java.util.regex.Pattern;

/// A word of a [WordFile] that remembers its double quotes. Quoted text is literal. In unquoted text, the checks refuse the syntax of other
/// file formats as ambiguous, and their messages never show the word. Immutable.
public final class Word {
    private static final List<Doubt> IN_ANY_WORD = List.of(
            new Doubt("(^|=)['`\\u00AB\\u00B4\\u2018-\\u201E]", "begins with a quote that does not group words; only \" does"),
            new Doubt("[;\\uFF1B]", "has a semicolon; begin a comment with a blank and #"),
            // Names such as user#42 and user#* are common, and no comment begins so.
            new Doubt("#(?![\\d*])|\\*#|\\uFF03", "has a # that begins no comment; put a blank and # before a comment"),
            new Doubt("\\$[{(A-Z]|\\{\\{|%[A-Z_]{3,}+%", "has a variable, which is not expanded; write its value"),
            // Some scripts need the two joiners, but not beside ASCII.
            new Doubt("[\\p{Cf}\\p{Zl}\\p{Zp}&&[^\\u200C\\u200D]]|(^|\\p{ASCII})[\\u200C\\u200D]",
                    "has an invisible character; retype it"));
    private static final List<Doubt> IN_A_NAME = List.of(
            new Doubt("[,|\\u3001\\uFF0C]|[:=]$", "has a separator; only blanks separate words"),
            new Doubt("(?<!:)//|^(--|[%(<\\u2013\\u2014])", "looks like a comment; begin one with a blank and #"),
            new Doubt("^[-!^~\\u00AC]", "looks like an exception, and there are none; leave out what is not allowed"),
            new Doubt("^\\[|^[\\p{Punct}&&[^*\"_/]]++$|\\\\$", "is punctuation and no name; write only names, all on one line"));

    private final int number;
    private final String blanksBefore;
    private final String text;
    private final String unquoted;

    private record Doubt(Pattern form, String cause) {
        Doubt(String form, String cause) {
            this(Pattern.compile(form), cause);
        }
    }

    /// @param number its place in the line, from 1
    /// @param written with its double quotes, which are balanced
    Word(int number, String blanksBefore, String written) {
        this.number = number;
        this.blanksBefore = blanksBefore;
        text = written.replace("\"", "");
        StringBuilder masked = new StringBuilder();
        boolean isInQuotes = false;
        for (int i = 0; i < written.length(); i++) {
            if (written.charAt(i) == '"') {
                isInQuotes = !isInQuotes;
            } else {
                masked.append(isInQuotes ? '"' : written.charAt(i));
            }
        }
        unquoted = masked.toString();
    }

    /// The word without its double quotes.
    public String text() {
        return text;
    }

    /// [#text] with a double quote in place of each `char` that stood within double quotes.
    public String unquoted() {
        return unquoted;
    }

    /// The blanks between the previous word and this one.
    public String blanksBefore() {
        return blanksBefore;
    }

    /// Refuses single quotes, attached comments, variables, and characters that do not show what they are.
    ///
    /// @throws IllegalArgumentException as [#ambiguous] makes it
    public void requirePlain() {
        refuse(IN_ANY_WORD);
        if (!Normalizer.isNormalized(unquoted, Normalizer.Form.NFC)) {
            throw ambiguous("is not in Unicode's composed form (NFC), so it differs from the same word as typed; retype it");
        }
    }

    /// As [#requirePlain], and also refuses the marks of lists, comments and exceptions.
    public void requireName() {
        requirePlain();
        refuse(IN_A_NAME);
    }

    /// The refusal of this word, which names its place and says that double quotes make it literal.
    ///
    /// @param cause continues a sentence that begins with the word, as in `has a comma`
    public IllegalArgumentException ambiguous(String cause) {
        return new IllegalArgumentException("word " + number + " " + cause + " (if it is meant as it stands, put it in double quotes)");
    }

    private void refuse(List<Doubt> doubts) {
        for (Doubt doubt : doubts) {
            if (doubt.form.matcher(unquoted).find()) {
                throw ambiguous(doubt.cause);
            }
        }
    }
}
