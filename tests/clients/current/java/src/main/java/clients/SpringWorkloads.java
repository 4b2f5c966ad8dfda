package clients;

import java.util.List;
import org.springframework.boot.autoconfigure.ImportAutoConfiguration;
import org.springframework.boot.builder.SpringApplicationBuilder;
import org.springframework.boot.data.redis.autoconfigure.DataRedisAutoConfiguration;
import org.springframework.session.data.redis.RedisIndexedSessionRepository;
import org.springframework.session.data.redis.config.annotation.web.http.EnableRedisIndexedHttpSession;
import org.springframework.session.events.SessionCreatedEvent;

/** The profile, which is named after the mode, has the connection settings. */
@ImportAutoConfiguration(DataRedisAutoConfiguration.class)
@EnableRedisIndexedHttpSession(redisNamespace = "${MODE}")
class SpringWorkloads {
    static void start(String mode, List<String> addresses, String token) {
        var application = new SpringApplicationBuilder(SpringWorkloads.class).profiles(mode)
            .properties("MODE=" + mode, "TOKEN=" + token, "ADDRESSES=" + String.join(",", addresses)).run();
        var events = new Workload("Spring-Session", mode, "events");
        application.addApplicationListener(event -> {
            if (event instanceof SessionCreatedEvent created) {
                events.succeed(created.getSessionId());
            }
        });

        var repository = application.getBean(RedisIndexedSessionRepository.class);
        new Workload("Spring-Session", mode, "login").repeat(user -> {
            var login = repository.createSession();
            login.setAttribute(RedisIndexedSessionRepository.PRINCIPAL_NAME_INDEX_NAME, user);
            repository.save(login);
            if (!repository.findByPrincipalName(user).containsKey(login.getId())) {
                throw new IllegalStateException("lost write");
            }
        });
    }
}
