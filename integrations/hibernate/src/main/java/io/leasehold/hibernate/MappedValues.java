package io.leasehold.hibernate;

import com.google.common.hash.Hashing;
import com.google.common.primitives.Bytes;
import io.leasehold.integration.internal.ObjectValues;
import io.leasehold.integration.internal.Warnings;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import java.util.SortedSet;
import java.util.TreeSet;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import org.hibernate.Version;
import org.hibernate.engine.spi.SessionFactoryImplementor;
import org.hibernate.persister.collection.CollectionPersister;
import org.hibernate.type.BasicType;
import org.hibernate.type.ComponentType;
import org.hibernate.type.Type;
import org.jspecify.annotations.Nullable;

/// Encodes the values of one session factory. Thread-safe.
///
/// Hibernate stores an entity as an array of its attributes. A release with another mapping would take them for others, so each value
/// begins with a digest of the mapping. The keys have none, and the changes of either release remove the other's entries.
final class MappedValues {
    private static final String HIBERNATE = "org.hibernate.cache.** org.hibernate.type.** org.hibernate.sql.results.**"
            + " org.hibernate.query.** org.hibernate.bytecode.enhance.spi.*";

    private final ObjectValues values;
    private final byte[] digest;

    MappedValues(SessionFactoryImplementor factory, String classes) {
        SortedSet<String> mapping = new TreeSet<>();
        Set<String> packages = new HashSet<>();
        List<ClassLoader> loaders = new ArrayList<>();
        factory.getMappingMetamodel().forEachEntityDescriptor(entity -> {
            mapping.add(entity.getEntityName() + shapeOf(entity.getIdentifierType())
                    + shapeOf(entity.getPropertyNames(), entity.getPropertyTypes()));
            Class<?> type = entity.getMappedClass();
            if (type != null && type.getClassLoader() != null) {
                packages.add(type.getPackageName().isEmpty() ? type.getName() : type.getPackageName() + ".**");
                loaders.add(type.getClassLoader());
            }
        });
        factory.getMappingMetamodel().forEachCollectionDescriptor(
                collection -> mapping.add(collection.getRole() + shapeOf(elementTypeOf(collection))));
        digest = Hashing.murmur3_128().hashUnencodedChars(Version.getVersionString() + mapping).asBytes();
        values = new ObjectValues(classes + " " + String.join(" ", packages), HIBERNATE,
                loaders.isEmpty() ? MappedValues.class.getClassLoader() : loaders.getFirst());
    }

    @SuppressWarnings({"deprecation", "removal"}) // The cache's entries are still made by it.
    private static Type elementTypeOf(CollectionPersister collection) {
        return collection.getElementType();
    }

    private static String shapeOf(Type type) {
        return switch (type) {
            case ComponentType parts -> shapeOf(parts.getPropertyNames(), parts.getSubtypes());
            // The name of a basic type may hold a serial number, so the shape uses its Java and SQL types.
            case BasicType<?> basic -> ":" + basic.getJavaTypeDescriptor().getTypeName() + "/"
                    + basic.getJdbcType().getDefaultSqlTypeCode();
            default -> ":" + type.getName();
        };
    }

    private static String shapeOf(String[] names, Type[] types) {
        return IntStream.range(0, names.length).mapToObj(i -> names[i] + shapeOf(types[i])).collect(Collectors.joining(",", "(", ")"));
    }

    /// Returns `null` if the value cannot be stored.
    byte @Nullable [] encode(Object value, Warnings warnings) {
        try {
            return Bytes.concat(digest, values.encode(value));
        } catch (IllegalArgumentException e) {
            warnings.warn("does not store a value", e);
            return null;
        }
    }

    /// Returns `null` if this release cannot read the bytes.
    @Nullable Object decode(byte[] bytes, Warnings warnings) {
        try {
            return bytes.length > digest.length && Arrays.equals(bytes, 0, digest.length, digest, 0, digest.length)
                    ? values.decode(Arrays.copyOfRange(bytes, digest.length, bytes.length)) : null;
        } catch (IllegalArgumentException e) {
            warnings.warn("cannot decode an entry", e);
            return null;
        }
    }
}
