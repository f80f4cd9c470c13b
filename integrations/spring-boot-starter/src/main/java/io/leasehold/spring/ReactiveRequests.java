package io.leasehold.spring;

import org.springframework.core.Ordered;
import org.springframework.web.server.ServerWebExchange;
import org.springframework.web.server.ServerWebExchangeDecorator;
import org.springframework.web.server.WebFilter;
import org.springframework.web.server.WebFilterChain;
import org.springframework.web.server.WebSession;
import reactor.core.publisher.Mono;

/// Makes each request of WebFlux a [ServedRequest], which [ReactiveSessions] finds in its subscriber's context.
final class ReactiveRequests implements WebFilter, Ordered {
    @Override
    public int getOrder() {
        return HIGHEST_PRECEDENCE;
    }

    @Override
    public Mono<Void> filter(ServerWebExchange exchange, WebFilterChain chain) {
        return Mono.using(ServedRequest::new, served -> {
            served.endOnce(exchange.getResponse()::isCommitted);
            return chain.filter(new ServerWebExchangeDecorator(exchange) {
                @Override
                public Mono<WebSession> getSession() {
                    return super.getSession().contextWrite(context -> context.put(ServedRequest.class, served));
                }
            });
        }, ServedRequest::end);
    }
}
