package io.leasehold.spring;

import jakarta.servlet.AsyncEvent;
import jakarta.servlet.AsyncListener;
import jakarta.servlet.Filter;
import jakarta.servlet.FilterChain;
import jakarta.servlet.ServletException;
import jakarta.servlet.ServletRequest;
import jakarta.servlet.ServletResponse;
import jakarta.servlet.http.HttpServletRequest;
import jakarta.servlet.http.HttpServletRequestWrapper;
import jakarta.servlet.http.HttpSession;
import java.io.IOException;
import org.jspecify.annotations.Nullable;
import org.springframework.core.Ordered;

/// Makes each request of a servlet application a [ServedRequest]. It follows Spring Session's filter.
final class ServletRequests implements Filter, Ordered {
    private final int order;

    ServletRequests(int order) {
        this.order = order;
    }

    @Override
    public int getOrder() {
        return order;
    }

    @Override
    public void doFilter(ServletRequest request, ServletResponse response, FilterChain chain) throws IOException, ServletException {
        ServedRequest served = new ServedRequest();
        boolean goesOn = false;
        try {
            chain.doFilter(request instanceof HttpServletRequest http ? new Taking(http, served) : request, response);
            if (request.isAsyncStarted()) {
                served.endOnce(response::isCommitted);
                request.getAsyncContext().addListener(new Ending(served));
                goesOn = true;
            }
        } finally {
            if (!goesOn) {
                served.end();
            }
        }
    }

    private static final class Taking extends HttpServletRequestWrapper {
        private final ServedRequest served;

        Taking(HttpServletRequest request, ServedRequest served) {
            super(request);
            this.served = served;
        }

        @Override
        public @Nullable HttpSession getSession(boolean create) {
            return served.<@Nullable HttpSession>take(() -> super.getSession(create));
        }

        @Override
        public HttpSession getSession() {
            return served.take(super::getSession);
        }

        @Override
        public String changeSessionId() {
            return served.take(super::changeSessionId);
        }
    }

    /// The server also completes a request after its timeout or error.
    private record Ending(ServedRequest served) implements AsyncListener {
        @Override
        public void onComplete(AsyncEvent event) {
            served.end();
        }

        @Override
        public void onStartAsync(AsyncEvent event) {
            event.getAsyncContext().addListener(this);
        }

        @Override
        public void onTimeout(AsyncEvent event) {
        }

        @Override
        public void onError(AsyncEvent event) {
        }
    }
}
