package io.leasehold.examples.faas;

import java.awt.Graphics2D;
import java.awt.RenderingHints;
import java.awt.image.BufferedImage;
import java.io.ByteArrayInputStream;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.ByteBuffer;
import java.nio.ByteOrder;
import java.util.Arrays;
import java.util.Locale;
import java.util.stream.Collectors;
import javax.imageio.ImageIO;

/// The functions of the chain, in their order. Each is a function of its input alone.
enum Stage {
    /// An encoded picture into pixels.
    DECODE {
        @Override
        Frame apply(Frame encoded) {
            try {
                BufferedImage picture = ImageIO.read(new ByteArrayInputStream(encoded.content()));
                if (picture == null) {
                    throw new IllegalArgumentException("the picture's format is unknown; use PNG, JPEG, GIF or BMP");
                }
                return pixels(picture);
            } catch (IOException e) {
                throw new IllegalArgumentException("the picture cannot be decoded: " + e.getMessage(), e);
            }
        }
    },
    /// Pixels into fewer pixels.
    THUMBNAIL {
        @Override
        Frame apply(Frame pixels) {
            BufferedImage picture = picture(pixels);
            // By halves: bilinear interpolation looks at four pixels only.
            while (Math.max(picture.getWidth(), picture.getHeight()) > 2 * EDGE_PIXELS) {
                picture = scaled(picture, Math.max(1, picture.getWidth() / 2), Math.max(1, picture.getHeight() / 2));
            }
            double factor = Math.min(1, (double) EDGE_PIXELS / Math.max(picture.getWidth(), picture.getHeight()));
            return pixels(scaled(picture, Math.max(1, (int) Math.round(picture.getWidth() * factor)),
                    Math.max(1, (int) Math.round(picture.getHeight() * factor))));
        }
    },
    /// Pixels into an encoded picture.
    ENCODE {
        @Override
        Frame apply(Frame pixels) {
            ByteArrayOutputStream encoded = new ByteArrayOutputStream();
            try {
                if (!ImageIO.write(picture(pixels), "png", encoded)) {
                    throw new IllegalStateException("this Java cannot write PNG");
                }
            } catch (IOException e) {
                throw new UncheckedIOException(e);
            }
            return Frame.encoded(encoded.toByteArray());
        }
    };

    /// The longer edge of a thumbnail.
    static final int EDGE_PIXELS = 128;

    /// The stage that is called `name`.
    ///
    /// @throws IllegalArgumentException if there is none
    static Stage of(String name) {
        return Arrays.stream(values()).filter(stage -> stage.lowerCaseName().equals(name)).findFirst()
                .orElseThrow(() -> new IllegalArgumentException("there is no stage '" + name + "'; there are "
                        + Arrays.stream(values()).map(Stage::lowerCaseName).collect(Collectors.joining(", "))));
    }

    /// The whole chain in one go.
    static byte[] applyAll(byte[] encoded) {
        Frame frame = Frame.encoded(encoded);
        for (Stage stage : values()) {
            frame = stage.apply(frame);
        }
        return frame.content();
    }

    /// What becomes of `input`.
    ///
    /// @throws IllegalArgumentException if it is nothing that the function takes
    abstract Frame apply(Frame input);

    String lowerCaseName() {
        return name().toLowerCase(Locale.ROOT);
    }

    private static BufferedImage scaled(BufferedImage picture, int width, int height) {
        BufferedImage smaller = new BufferedImage(width, height, BufferedImage.TYPE_INT_ARGB);
        Graphics2D graphics = smaller.createGraphics();
        graphics.setRenderingHint(RenderingHints.KEY_INTERPOLATION, RenderingHints.VALUE_INTERPOLATION_BILINEAR);
        graphics.drawImage(picture, 0, 0, width, height, null);
        graphics.dispose();
        return smaller;
    }

    private static Frame pixels(BufferedImage picture) {
        int width = picture.getWidth();
        int height = picture.getHeight();
        ByteBuffer bytes = ByteBuffer.allocate(Math.multiplyExact(Integer.BYTES, Math.multiplyExact(width, height)))
                .order(ByteOrder.LITTLE_ENDIAN);
        bytes.asIntBuffer().put(picture.getRGB(0, 0, width, height, null, 0, width));
        return new Frame(width, height, bytes.array());
    }

    private static BufferedImage picture(Frame pixels) {
        if (pixels.width() < 1 || pixels.height() < 1
                || (long) pixels.width() * pixels.height() * Integer.BYTES != pixels.content().length) {
            throw new IllegalArgumentException("these are no pixels: " + pixels.width() + " x " + pixels.height() + " in "
                    + pixels.content().length + " bytes");
        }
        int[] colours = new int[pixels.width() * pixels.height()];
        ByteBuffer.wrap(pixels.content()).order(ByteOrder.LITTLE_ENDIAN).asIntBuffer().get(colours);
        BufferedImage picture = new BufferedImage(pixels.width(), pixels.height(), BufferedImage.TYPE_INT_ARGB);
        picture.setRGB(0, 0, pixels.width(), pixels.height(), colours, 0, pixels.width());
        return picture;
    }
}
