package io.leasehold.lease.internal.node;

import com.google.common.collect.MapMaker;
import io.leasehold.lease.AccessPolicy;
import io.leasehold.lease.Quota;
import io.leasehold.lease.internal.ledger.Ledger;
import io.leasehold.lease.internal.node.grant.NodeSession;
import io.leasehold.lease.internal.node.memory.Account;
import io.leasehold.lease.internal.protocol.ControlMessage.Reason;
import io.leasehold.lease.internal.protocol.RefusedException;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.stream.Stream;

/// Holds each principal to its quota of sessions, and gives it its account. Only the control thread uses it.
final class Quotas {
    private static final System.Logger LOG = System.getLogger(Quotas.class.getName());
    /// A session that reconnects has two control connections for a moment, and a refused one has its own until it has left.
    private static final int SPARE_CONNECTIONS = 4;

    private final AccessPolicy policy;
    private final Ledger ledger;
    /// An account lives as long as a session or an allocation of its principal.
    private final Map<String, Account> accounts = new MapMaker().weakValues().makeMap();

    Quotas(AccessPolicy policy, Ledger ledger) {
        this.policy = policy;
        this.ledger = ledger;
    }

    Account accountOf(String principal) throws RefusedException {
        try {
            return accounts.computeIfAbsent(principal,
                    _ -> new Account(principal, Objects.requireNonNull(policy.quota(principal)), ledger));
        } catch (RuntimeException | Error e) {
            LOG.log(System.Logger.Level.WARNING, "the access policy failed; the session is refused", e);
            throw new RefusedException(Reason.NOT_PERMITTED, "the node's policy has no quota for '" + principal + "'");
        }
    }

    List<Account> accounts() {
        return List.copyOf(accounts.values());
    }

    /// Asks the policy again for the quota of each account.
    void refresh() {
        accounts.forEach((principal, account) -> {
            try {
                account.setQuota(Objects.requireNonNull(policy.quota(principal)));
            } catch (RuntimeException | Error e) {
                LOG.log(System.Logger.Level.DEBUG, "the access policy failed; the principal keeps its quota", e);
            }
        });
    }

    /// The most control connections that a principal may have, with and without sessions.
    long connectionsMax(String principal) {
        try {
            return (long) accountOf(principal).quota().sessions() + SPARE_CONNECTIONS;
        } catch (RefusedException _) {
            return SPARE_CONNECTIONS;
        }
    }

    /// @param clients the sessions of all principals that are no delegates
    static void checkAnotherSession(String principal, Account account, Stream<NodeSession> clients) throws RefusedException {
        int max = account.quota().sessions();
        if (max != Quota.UNLIMITED.sessions() && clients.filter(session -> session.account.equals(account)).count() >= max) {
            throw new RefusedException(Reason.OUT_OF_SESSIONS, "'" + principal + "' has reached its quota of " + max + " sessions");
        }
    }
}
