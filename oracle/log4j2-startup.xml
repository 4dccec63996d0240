<Configuration>
  <Appenders>
    <Console name="C" target="SYSTEM_OUT">
      <PatternLayout pattern="%d{HH:mm:ss.SSS} %p %m (%c{1})%n%ex" alwaysWriteExceptions="false"/>
    </Console>
  </Appenders>
  <Loggers>
    <Root level="WARN"><AppenderRef ref="C"/></Root>
    <Logger name="org.apache.kafka.clients.NetworkClient" level="ERROR"/>
    <Logger name="org.apache.kafka.raft.QuorumState" level="INFO"/>
    <Logger name="org.apache.kafka.image.loader.MetadataLoader" level="INFO"/>
    <Logger name="kafka.server.KafkaRaftServer" level="INFO"/>
    <Logger name="kafka.server.BrokerLifecycleManager" level="INFO"/>
    <Logger name="org.apache.kafka.server.BrokerLifecycleManager" level="INFO"/>
  </Loggers>
</Configuration>
