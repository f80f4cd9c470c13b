package io.leasehold.spring;

/// Lists the classes of frameworks that stored values may have, as [ObjectValues] takes them. It leaves out those that call a method which
/// the bytes name, such as Jackson's `POJONode`, Spring's proxies and its callbacks of destruction.
final class FrameworkClasses {
    /// Not all of them are `Serializable`, so they count as the application's own too.
    static final String PAGES = "org.springframework.data.domain.*";

    static final String ALL = String.join(" ", PAGES,
            "org.springframework.security.**", "org.springframework.util.*", "org.springframework.util.unit.*",
            "org.springframework.http.*", "org.springframework.validation.*", "org.springframework.dao.*",
            "org.springframework.context.support.DefaultMessageSourceResolvable", "org.springframework.core.NestedRuntimeException",
            "org.springframework.web.servlet.FlashMap", "org.springframework.web.util.HttpSessionMutexListener$Mutex",
            "org.hibernate.collection.spi.*", "org.hibernate.proxy.HibernateProxy", "org.hibernate.proxy.AbstractSerializableProxy",
            "org.hibernate.proxy.pojo.bytebuddy.SerializableProxy",
            "tools.jackson.databind.node.NodeSerialization", "com.fasterxml.jackson.databind.node.NodeSerialization",
            "kotlin.Pair", "kotlin.Triple", "kotlin.collections.EmptyList", "kotlin.collections.EmptySet", "kotlin.collections.EmptyMap");

    private FrameworkClasses() {
    }
}
