package io.leasehold.lease.internal.node;

import com.google.common.collect.HashMultiset;
import com.google.common.collect.Multiset;
import io.leasehold.lease.NodeOptions;
import io.leasehold.lease.NodeReport;
import io.leasehold.lease.internal.ledger.Budget;
import io.leasehold.lease.internal.ledger.Ledger;
import io.leasehold.lease.internal.ledger.Purpose;
import io.leasehold.lease.internal.node.call.NodeCalls;
import io.leasehold.lease.internal.node.grant.NodeSession;
import io.leasehold.lease.internal.node.memory.Account;
import io.leasehold.lease.internal.node.memory.NodeMemory;
import io.leasehold.lease.internal.settings.NodeSize;
import io.leasehold.lease.internal.signals.Limit;
import io.leasehold.lease.internal.signals.LimitUsage;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.function.ToIntFunction;

/// Measures the limits that the control thread enforces. Only that thread uses it.
record NodeLimits(NodeOptions options, SessionTable sessions, NodeCalls calls, MemoryDesk desk, Ledger ledger) {
    List<LimitUsage> measure(NodeReport report) {
        Budget budget = ledger.budget();
        NodeMemory memory = desk.memory();
        Map<Account, Long> cached = desk.caches().evictableBytes();
        long returningBytes = report.memory().quarantinedBytes() + cached.values().stream().mapToLong(Long::longValue).sum();
        List<LimitUsage> all = new ArrayList<>(budget.limits());
        all.addAll(calls.limits());
        long freeBytes = Math.max(0, memory.freeBytes(false));
        all.add(new LimitUsage(Limit.MEMORY, memory.bytes() - freeBytes - returningBytes, memory.bytes()));
        memory.pools().values().forEach(pool -> all.add(pool.usage()));
        all.add(new LimitUsage(Limit.WORK_QUEUE, ledger.largestBytes(Purpose.JOBS), memory.bytes()));
        all.add(new LimitUsage(Limit.NAMES, desk.mostNames(), MemoryDesk.NAMES_MAX));
        all.add(new LimitUsage(Limit.SESSIONS, sessions.clientCount(), Math.min(options.maxSessions(), NodeSize.sessionsFitting(budget))));
        all.add(new LimitUsage(Limit.LEASES, report.inUse().leases(), options.maxLeases()));
        all.add(new LimitUsage(Limit.SESSION_LEASES, most(session -> session.row.inUse()), options.maxLeasesPerSession()));
        all.add(new LimitUsage(Limit.SESSION_ALLOCATIONS, most(session -> session.memory.size()), NodeSession.ALLOCATIONS_MAX));
        Multiset<Account> clients = HashMultiset.create();
        sessions.all().stream().filter(session -> !calls.delegations().isDelegate(session))
                .forEach(session -> clients.add(session.account));
        for (Account account : sessions.quotas().accounts()) {
            all.addAll(account.limits(clients.count(account), cached.getOrDefault(account, 0L), memory.bytes(), MemoryDesk.NAMES_MAX));
        }
        return all;
    }

    private int most(ToIntFunction<NodeSession> count) {
        return sessions.all().stream().mapToInt(count).max().orElse(0);
    }
}
