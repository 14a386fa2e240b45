{{- define "milena.trust" -}}
ssl.truststore.type: PEM
ssl.truststore.location: /mnt/tls/ca.crt
{{- end }}

{{- define "milena.keys" -}}
ssl.keystore.type: PEM
ssl.keystore.location: /mnt/tls
{{- end }}

{{- define "milena.hasExternal" -}}
{{ if or .Values.external.enabled .Values.development }}true{{ end }}
{{- end }}

{{/* The server.properties of a pool, from (list $ POOL). Id, addresses and passwords are variables of the pod. */}}
{{- define "milena.nodeSettings" -}}
{{- $ := first . }}{{ $pool := last . -}}
{{- $fixed := include "milena.fixedSettings" . | fromYaml -}}
{{- $given := mergeOverwrite (deepCopy $.Values.config) $pool.config -}}
{{- range $key := concat (keys $fixed) (list "node.id" "broker.id" "advertised.listeners" "milena.cluster.id" "controller.quorum.bootstrap.servers") -}}
{{- if hasKey $given $key }}{{ fail (printf "config: the chart sets %s itself" $key) }}{{ end -}}
{{- end -}}
{{- $settings := mergeOverwrite (include "milena.defaultSettings" $ | fromYaml) $given $fixed -}}
{{- if $.Values.security.enabled -}}
{{- range list "PLAIN" "SCRAM-SHA-512" -}}
{{- if not (get $settings "sasl.enabled.mechanisms" | nospace | splitList "," | has .) -}}
{{- fail (printf "config: sasl.enabled.mechanisms needs %s, with which the chart's own users log in" .) -}}
{{- end -}}
{{- end -}}
{{- $_ := set $settings "super.users" (list "User:node;User:admin" (get $given "super.users") | compact | join ";") -}}
{{- end -}}
{{ include "milena.properties" $settings }}
{{- end }}

{{- define "milena.fixedSettings" -}}
{{- $ := first . }}{{ $isController := eq (last .).pool "nodes" -}}
{{- $protocol := $.Values.security.enabled | ternary "SASL_SSL" "PLAINTEXT" -}}
{{- $voters := list -}}
{{- range until (include "milena.controllers" $ | int) -}}
{{- $voters = append $voters (printf "%d@%s-%d.%s:9093" . (include "milena.fullname" $) . (include "milena.domain" $)) -}}
{{- end -}}
process.roles: broker{{ if $isController }},controller{{ end }}
controller.quorum.voters: {{ join "," $voters }}
controller.listener.names: CONTROLLER
inter.broker.listener.name: CLIENT
listeners: CLIENT://:9092{{ if $isController }},CONTROLLER://:9093{{ end }}{{ if include "milena.hasExternal" $ }},EXTERNAL://:9094{{ end }}
listener.security.protocol.map: CLIENT:{{ $protocol }},CONTROLLER:{{ $protocol }},EXTERNAL:{{ $protocol }}
# Below the root of the volume, which may have a lost+found.
log.dirs: /var/lib/kafka/data/node
milena.http.listener: ":9404"
{{- if $.Values.security.enabled }}
authorizer.class.name: org.apache.kafka.metadata.authorizer.StandardAuthorizer
sasl.mechanism.inter.broker.protocol: PLAIN
sasl.mechanism.controller.protocol: PLAIN
listener.name.controller.sasl.enabled.mechanisms: PLAIN
{{ include "milena.keys" $ }}
{{ include "milena.trust" $ }}
{{- end }}
{{- end }}

{{- define "milena.defaultSettings" -}}
{{- $replicas := min 3 (include "milena.controllers" . | int) -}}
{{- /* A single node leaves the replicas to its controller, which adds some when pools add brokers. */}}
{{- if eq $replicas 1 }}
milena.replicate.on.growth: true
{{- else }}
default.replication.factor: {{ $replicas }}
min.insync.replicas: 2
{{- end }}
{{- range list "offsets.topic" "transaction.state.log" "share.coordinator.state.topic" }}
{{ . }}.replication.factor: {{ $replicas }}
{{- end }}
{{- range list "transaction.state.log.min.isr" "share.coordinator.state.topic.min.isr" }}
{{ . }}: {{ min 2 $replicas }}
{{- end }}
{{- if .Values.security.enabled }}
sasl.enabled.mechanisms: PLAIN,SCRAM-SHA-256,SCRAM-SHA-512
{{- range $listener := include "milena.hasExternal" . | empty | ternary (list "client") (list "client" "external") }}
{{- range list 256 512 }}
listener.name.{{ $listener }}.scram-sha-{{ . }}.sasl.jaas.config: org.apache.kafka.common.security.scram.ScramLoginModule required;
{{- end }}
{{- end }}
{{- end }}
{{- with .Values.objectStore }}
{{- if .bucket }}
remote.log.storage.system.enable: true
remote.log.storage.manager.class.name: io.aiven.kafka.tieredstorage.RemoteStorageManager
rlmm.config.remote.log.metadata.topic.replication.factor: {{ $replicas }}
rsm.config.storage.backend.class: io.aiven.kafka.tieredstorage.storage.s3.S3Storage
rsm.config.storage.s3.bucket.name: {{ quote .bucket }}
rsm.config.storage.s3.region: {{ quote .region }}
{{- with .endpoint }}
rsm.config.storage.s3.endpoint.url: {{ quote . }}
rsm.config.storage.s3.path.style.access.enabled: true
{{- end }}
{{- with .prefix }}
rsm.config.key.prefix: {{ quote . }}
{{- end }}
{{- else if and (or .backupTopics .diskless) (not (hasKey $.Values.config "remote.log.storage.system.enable")) }}
{{- fail "objectStore.backupTopics and objectStore.diskless need objectStore.bucket" }}
{{- end }}
{{- with .backupTopics }}
milena.backup.topics: {{ quote . }}
{{- end }}
{{- end }}
{{- end }}

{{/* The advertised.listeners of a pool's pods, with their variables. {port} is for milena kubernetes place. */}}
{{- define "milena.advertised" -}}
{{- $ := first . }}{{ $external := $.Values.external -}}
{{- $host := printf "$(POD_NAME).%s" (include "milena.domain" $) -}}
CLIENT://{{ $host }}:9092{{ if eq (last .).pool "nodes" }},CONTROLLER://{{ $host }}:9093{{ end }}
{{- if $external.enabled -}}
,EXTERNAL://{{ $external.host | replace "{id}" "$(KAFKA_NODE_ID)" | default "$(HOST_IP)" }}:
{{- eq $external.type "NodePort" | ternary "{port}" (int $external.port) }}
{{- else if $.Values.development -}}
,EXTERNAL://localhost:9094
{{- end }}
{{- end }}

{{/* The properties file of a service, from (list $ NAME). */}}
{{- define "milena.serviceSettings" -}}
{{- $ := first . }}{{ $name := last . }}{{ $secured := $.Values.security.enabled -}}
{{- $url := printf "%s://:%s" ($secured | ternary "https" "http") (include "milena.port" $name) -}}
{{- $bootstrap := include "milena.bootstrap" $ -}}
{{- $keys := $secured | ternary (include "milena.keys" $ | fromYaml) dict -}}
{{- $trust := $secured | ternary (include "milena.trust" $ | fromYaml) dict -}}
{{- $login := $secured | ternary (merge (dict "security.protocol" "SASL_SSL" "sasl.mechanism" "SCRAM-SHA-512") $trust) dict -}}
{{- $names := dict "milena.host.names" (concat (include "milena.serviceNames" . | fromJsonArray) $.Values.security.tls.extraNames | join ",") -}}
{{- $own := dict -}}
{{- if eq $name "registry" -}}
{{- $own = merge (dict "listeners" $url "kafkastore.bootstrap.servers" $bootstrap) $keys $trust $names -}}
{{- range $key, $value := $login }}{{ $_ := set $own (print "kafkastore." $key) $value }}{{ end -}}
{{- else if eq $name "rest" -}}
{{- $own = merge (dict "listeners" $url "bootstrap.servers" $bootstrap) $keys $names -}}
{{- range $key, $value := $login }}{{ $_ := set $own (print "client." $key) $value }}{{ end -}}
{{- if $.Values.registry.enabled -}}
{{- $registry := printf "%s://%s:8081" ($secured | ternary "https" "http") (include "milena.host" (list $ "-registry")) -}}
{{- $_ := set $own "schema.registry.url" $registry -}}
{{- range $key, $value := $trust }}{{ $_ := set $own (print "schema.registry." $key) $value }}{{ end -}}
{{- if $secured }}{{ $_ := set $own "basic.auth.credentials.source" "SASL_INHERIT" }}{{ end -}}
{{- end -}}
{{- else if eq $name "connect" -}}
{{- $own = merge (dict "listeners" $url "bootstrap.servers" $bootstrap "milena.logins" ($secured | ternary "always" "never")) $login $names -}}
{{- range $key, $value := merge $keys $trust }}{{ $_ := set $own (print "listeners.https." $key) $value }}{{ end -}}
{{- else if eq $name "amqp" -}}
{{- $own = merge (dict "listener" (replace "http" "amqp" $url) "api.listener" ":15672" "bootstrap.servers" $bootstrap) $login $names -}}
{{- $_ := set $own "milena.logins" ($secured | ternary "always" "never") -}}
{{- range $key, $value := $keys }}{{ $_ := set $own (print "listener." $key) $value }}{{ end -}}
{{- else -}}
{{- $own = merge (dict "listener" ":9080") $keys $names -}}
{{- end -}}
{{ mergeOverwrite $own (get $.Values $name).config | include "milena.properties" }}
{{- end }}

{{- define "milena.port" -}}
{{ get (dict "registry" 8081 "rest" 8082 "connect" 8083 "amqp" 5672 "console" 9080) . }}
{{- end }}

{{/* The names under which clients reach a Service, from (list $ NAME), as JSON. */}}
{{- define "milena.serviceNames" -}}
{{- $ := first . }}{{ $suffix := empty (last .) | ternary "" (print "-" (last .)) -}}
{{- $short := print (include "milena.fullname" $) $suffix -}}
{{- $inNamespace := printf "%s.%s" $short $.Release.Namespace -}}
{{ list $short $inNamespace (print $inNamespace ".svc") (include "milena.host" (list $ $suffix)) | toJson }}
{{- end }}
