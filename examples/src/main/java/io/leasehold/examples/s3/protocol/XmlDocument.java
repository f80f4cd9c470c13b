package io.leasehold.examples.s3.protocol;

import java.io.ByteArrayInputStream;
import java.io.IOException;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import javax.xml.parsers.ParserConfigurationException;
import javax.xml.parsers.SAXParser;
import javax.xml.parsers.SAXParserFactory;
import org.xml.sax.Attributes;
import org.xml.sax.SAXException;
import org.xml.sax.helpers.DefaultHandler;

/// A document that a client has sent: a root with fields, and with rows that have fields of their own.
///
/// @param fields the text of the root's other children, by name
/// @param rows the fields of each row
public record XmlDocument(Map<String, String> fields, List<Map<String, String>> rows) {
    private static final int FIELDS_MAX = 16;

    /// Parses a document without a DTD, whose element `root` has from 1 to `rowsMax` elements `row`.
    public static XmlDocument parse(byte[] bytes, String root, String row, int rowsMax) {
        Collector collector = new Collector(root, row, rowsMax);
        try {
            parser().parse(new ByteArrayInputStream(bytes), collector);
        } catch (SAXException | IOException e) {
            throw ErrorCode.MALFORMED_XML.because("The body is no " + root + " document: " + e.getMessage());
        }
        if (collector.rows.isEmpty()) {
            throw ErrorCode.MALFORMED_XML.because("The document has no " + row + ".");
        }
        return new XmlDocument(collector.fields, collector.rows);
    }

    /// The field `name` of a row that must have it.
    public static String required(Map<String, String> row, String name) {
        String value = row.get(name);
        if (value == null || value.isEmpty()) {
            throw ErrorCode.MALFORMED_XML.because("An element lacks its " + name + ".");
        }
        return value;
    }

    private static SAXParser parser() {
        try {
            SAXParserFactory factory = SAXParserFactory.newDefaultNSInstance();
            factory.setFeature("http://apache.org/xml/features/disallow-doctype-decl", true);
            SAXParser parser = factory.newSAXParser();
            // These limits also count each &amp; in a key. Without a DTD, no entity expands.
            parser.setProperty("jdk.xml.totalEntitySizeLimit", "0");
            parser.setProperty("jdk.xml.maxGeneralEntitySizeLimit", "0");
            return parser;
        } catch (ParserConfigurationException | SAXException e) {
            throw new IllegalStateException("the JDK's parser lacks a documented setting", e);
        }
    }

    private static final class Collector extends DefaultHandler {
        private final String root;
        private final String row;
        private final int rowsMax;
        private final Map<String, String> fields = new HashMap<>();
        private final List<Map<String, String>> rows = new ArrayList<>();
        private final StringBuilder text = new StringBuilder();
        private int depth;
        private boolean inRow;

        Collector(String root, String row, int rowsMax) {
            this.root = root;
            this.row = row;
            this.rowsMax = rowsMax;
        }

        @Override
        public void startElement(String namespace, String name, String qualified, Attributes attributes) throws SAXException {
            depth++;
            if ((depth == 1 && !name.equals(root)) || depth > (inRow ? 3 : 2)) {
                throw new SAXException("the element " + name + " is out of place");
            }
            if (depth == 2 && name.equals(row)) {
                if (rows.size() == rowsMax) {
                    throw new SAXException("it has more than " + rowsMax + " of " + row);
                }
                rows.add(new HashMap<>());
                inRow = true;
            }
            text.setLength(0);
        }

        @Override
        public void characters(char[] characters, int start, int length) {
            text.append(characters, start, length);
        }

        @Override
        public void endElement(String namespace, String name, String qualified) throws SAXException {
            if (depth == 2 && inRow) {
                inRow = false;
            } else if (depth > 1) {
                Map<String, String> target = inRow ? rows.getLast() : fields;
                if (target.put(name, text.toString()) != null || target.size() > FIELDS_MAX) {
                    throw new SAXException("the element " + name + " is one too many");
                }
            }
            depth--;
        }
    }
}
