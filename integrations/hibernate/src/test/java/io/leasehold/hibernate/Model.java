package io.leasehold.hibernate;

import jakarta.persistence.ElementCollection;
import jakarta.persistence.Embeddable;
import jakarta.persistence.EmbeddedId;
import jakarta.persistence.Entity;
import jakarta.persistence.EnumType;
import jakarta.persistence.Enumerated;
import jakarta.persistence.Id;
import java.util.HashSet;
import java.util.Set;
import org.hibernate.annotations.Cache;
import org.hibernate.annotations.CacheConcurrencyStrategy;
import org.hibernate.annotations.NaturalId;
import org.hibernate.annotations.NaturalIdCache;

/// The entities of the tests.
final class Model {
    private Model() {
    }

    enum Size { S, M }

    @Entity(name = "Stock")
    @Cache(usage = CacheConcurrencyStrategy.READ_WRITE)
    @NaturalIdCache
    static class Stock {
        @Id
        long id;
        long amount;
        @NaturalId(mutable = true)
        String code;
        @ElementCollection
        @Cache(usage = CacheConcurrencyStrategy.READ_WRITE)
        Set<String> tags = new HashSet<>();
    }

    @Embeddable
    record RateKey(long product, @Enumerated(EnumType.STRING) Size size) {
    }

    @Entity(name = "Rate")
    @Cache(usage = CacheConcurrencyStrategy.READ_WRITE)
    static class Rate {
        @EmbeddedId
        RateKey id;
        long amount;
    }

    @Entity(name = "Extra")
    static class Extra {
        @Id
        long id;
    }
}
