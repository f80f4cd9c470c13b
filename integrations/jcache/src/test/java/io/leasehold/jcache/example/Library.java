package io.leasehold.jcache.example;

import java.util.UUID;
import org.springframework.cache.annotation.CacheEvict;
import org.springframework.cache.annotation.Cacheable;
import org.springframework.stereotype.Service;

/// A Spring bean whose results all processes share. `docs/guide/JCACHE.md` shows the settings that go with it.
@Service
public class Library {
    public record Book(String title, int edition, UUID copy) {
    }

    @Cacheable(cacheNames = "books", sync = true)
    public Book find(String title, int edition) {
        return new Book(title, edition, UUID.randomUUID());  // stands for a slow query
    }

    @CacheEvict("books")
    public void forget(String title, int edition) {
    }
}
