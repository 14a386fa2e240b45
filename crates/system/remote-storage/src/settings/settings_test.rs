//! Settings as users of the plug-ins have them. Nothing here opens a store.

use super::*;

/// The settings for a bucket with more lines, each without `rsm.config.storage.`.
fn of_bucket(lines: &[&str]) -> Properties {
    let mut properties = Properties::default();
    properties.set(MANAGER, AIVEN);
    let backend = format!("backend.class={S3}");
    for line in [&backend, "s3.bucket.name=logs", "s3.region=eu-west-1"].iter().chain(lines) {
        let (key, value) = line.split_once('=').expect("a setting");
        properties.set(format!("rsm.config.storage.{key}"), value);
    }
    properties
}

fn read(lines: &[&str], variables: &[(&str, &str)]) -> Result<StoreSettings, SettingError> {
    StoreSettings::read(&of_bucket(lines), &|name| {
        variables.iter().find(|it| it.0 == name).map(|it| it.1.to_owned())
    })
}

fn origin(lines: &[&str], variables: &[(&str, &str)]) -> Result<String, String> {
    read(lines, variables).map(|it| it.origin_of_credentials().expect("a bucket")).map_err(|error| error.key)
}

#[test]
fn segments_in_the_format_of_iceberg_are_refused_by_name() {
    let mut properties = of_bucket(&[]);
    properties.set("rsm.config.segment.format", "iceberg");
    let refused = StoreSettings::read(&properties, &|_| None).err().map(|error| error.key);
    assert_eq!(refused.as_deref(), Some("rsm.config.segment.format"));
}

#[test]
fn the_bucket_is_in_the_host_unless_that_cannot_work() {
    for (lines, address) in [
        (&[][..], "https://logs.s3.eu-west-1.amazonaws.com:443"),
        (&["s3.bucket.name=a.b"], "https://s3.eu-west-1.amazonaws.com:443/a.b"),
        (&["s3.endpoint.url=http://minio:9000/"], "http://logs.minio:9000"),
        (
            &["s3.endpoint.url=http://minio:9000/s3/", "s3.path.style.access.enabled=TRUE "],
            "http://minio:9000/s3/logs",
        ),
        (&["s3.endpoint.url=http://[::1]:9000"], "http://[::1]:9000/logs"),
    ] {
        assert_eq!(read(lines, &[]).expect("valid").address(), address);
    }
}

#[test]
fn what_is_wrong_is_named_by_its_whole_key() {
    for line in [
        "backend.class=com.example.Storage",
        "s3.bucket.name=",
        "s3.bucket.name=logs/kafka",
        "s3.region=evil.example/",
        "s3.endpoint.url=minio:9000",
        "s3.multipart.upload.part.size=1000",
        "s3.path.style.access.enabled=yes",
        "aws.session.token=without-keys",
        "aws.credentials.file=missing",
        "proxy.host=socks",
        "aws.certificate.check.enabled=false",
        "aws.credentials.provider.class=com.example.Provider",
    ] {
        let key = line.split('=').next().expect("a key");
        assert_eq!(origin(&[line], &[]), Err(format!("rsm.config.storage.{key}")));
    }
    assert_eq!(
        origin(&["aws.access.key.id=a"], &[]),
        Err("rsm.config.storage.aws.secret.access.key".to_owned())
    );
    assert_eq!(read(&["s3.bucketname=x"], &[]).expect("valid").unknown, ["rsm.config.storage.s3.bucketname"]);
}

#[test]
fn credentials_come_from_the_first_source_that_has_some() {
    let home = tempfile::tempdir().expect("a temporary directory");
    let file = home.path().join("credentials").display().to_string();
    let profiles = "\u{feff}[default]\r\naws_access_key_id = a\r\naws_secret_access_key=b=\r\n[sso]\r\nsso_session = x\r\n";
    std::fs::write(&file, profiles).expect("written");
    let variables = [
        ("AWS_ACCESS_KEY_ID", "a"),
        ("AWS_SECRET_ACCESS_KEY", "b"),
        ("AWS_ROLE_ARN", "kafka"),
        ("AWS_WEB_IDENTITY_TOKEN_FILE", "token"),
        ("AWS_SHARED_CREDENTIALS_FILE", &file),
        ("AWS_CONTAINER_CREDENTIALS_RELATIVE_URI", "/v2"),
    ];
    let in_file = format!("keys in [default] of {file}");
    for (from, expected) in [
        (0, "keys in the environment"),
        (2, "the role kafka"),
        (4, &in_file),
        (5, "the role of this container"),
        (6, "the role of this machine"),
    ] {
        assert_eq!(origin(&[], &variables[from..]).as_deref(), Ok(expected));
    }
    let keys = ["aws.access.key.id=a", "aws.secret.access.key=tiger"];
    assert_eq!(origin(&keys, &variables).as_deref(), Ok("keys in the settings"));
    assert!(!format!("{:?}", read(&keys, &[])).contains("tiger"));
    let only =
        "aws.credentials.provider.class=software.amazon.awssdk.auth.credentials.ProfileCredentialsProvider";
    assert_eq!(origin(&[only], &variables), Ok(in_file));
    assert_eq!(origin(&[], &[variables[4], ("AWS_PROFILE", "sso")]), Err(file.clone()));
    assert!(origin(&[], &[("AWS_EC2_METADATA_DISABLED", "true")]).is_err());
}

#[test]
fn a_key_may_end_with_a_line_feed_but_not_contain_one() {
    let with_id = |id| origin(&[], &[("AWS_ACCESS_KEY_ID", id), ("AWS_SECRET_ACCESS_KEY", "b\n")]);
    assert_eq!(with_id("a\n").as_deref(), Ok("keys in the environment"));
    assert!(with_id("a\nb").is_err() && with_id("ä").is_err());
}

#[test]
fn both_plug_ins_can_use_a_directory() {
    let read =
        |text: String| StoreSettings::read(&Properties::parse(text.as_bytes()).expect("lines"), &|_| None);
    let local = read(format!("{MANAGER}={LOCAL}\nremote.log.storage.manager.impl.prefix=x.\nx.dir=/tier"))
        .expect("valid");
    assert_eq!((local.address().as_str(), local.prefix.as_str()), ("/tier", "kafka-tiered-storage/"));
    let aiven = |prefix| {
        read(format!(
            "{MANAGER}={AIVEN}\nrsm.config.{BACKEND}={FILE_SYSTEM}\nrsm.config.storage.root=/tier\nrsm.config.key.prefix={prefix}"
        ))
    };
    assert_eq!(aiven("west/a-").expect("valid").prefix, "west/a-");
    assert_eq!(aiven("../").expect_err("it leads out").key, "rsm.config.key.prefix");
    assert!(aiven("/west").expect_err("it leads out").to_string().contains("remove the slash"));
    assert_eq!(aiven("/west").expect_err("it leads out").key, "rsm.config.key.prefix");
    assert_eq!(read(String::new()).expect_err("no plugin").key, MANAGER);
}

#[test]
fn every_key_of_the_stores_of_aivens_plug_in_is_read() {
    let s3 = "aws.access.key.id=a aws.secret.access.key=b aws.session.token=c aws.credentials.file= aws.credentials.provider.class=
        aws.checksum.check.enabled=true aws.certificate.check.enabled=true s3.legacy.md5.plugin.enabled=true s3.storage.class=STANDARD
        s3.multipart.upload.part.size=5242880 s3.api.call.timeout=2 s3.api.call.attempt.timeout=1 s3.endpoint.url=http://store
        s3.path.style.access.enabled=true";
    let gcs = "gcs.bucket.name=a gcs.credentials.default=false gcs.credentials.json= gcs.credentials.path= gcs.endpoint.url=http://store
        gcs.resumable.upload.chunk.size=262144";
    let azure = "azure.container.name=a azure.account.name=b azure.account.key=c azure.sas.token= azure.connection.string=
        azure.endpoint.url=http://store azure.upload.block.size=102400";
    let of_s3 = &["rsm.config.storage.s3.bucket.name", "rsm.config.storage.s3.region"][..];
    for (class, lines, unknown) in [
        (S3, s3, &[][..]),
        (GCS, gcs, of_s3),
        (AZURE, azure, of_s3),
        (FILE_SYSTEM, "root=a overwrite.enabled=true", of_s3),
    ] {
        let lines = format!("backend.class={class} {lines}");
        assert_eq!(read(&Vec::from_iter(lines.split_whitespace()), &[]).expect("valid").unknown, unknown);
    }
}

#[test]
fn properties_of_java_choose_roles_as_variables_do() {
    let chosen = |options| origin(&[], &[("KAFKA_OPTS", options), ("AWS_ROLE_ARN", "other")]);
    assert_eq!(chosen("-Daws.roleArn=own -Daws.webIdentityTokenFile=token"), Ok("the role own".to_owned()));
    for options in [
        "-Daws.containerCredentialsPath=/task",
        "-Daws.containerCredentialsFullUri=http://agent -Daws.containerAuthorizationTokenFile=token",
    ] {
        assert_eq!(origin(&[], &[("KAFKA_OPTS", options)]), Ok("the role of this container".to_owned()));
    }
    assert!(origin(&[], &[("KAFKA_OPTS", "-Daws.disableEc2Metadata=true")]).is_err());
}

#[test]
fn no_other_identity_replaces_the_one_that_is_named() {
    let home = tempfile::tempdir().expect("a temporary directory");
    let file = home.path().join("keys").display().to_string();
    let (named, others) = (
        format!("aws.credentials.file={file}"),
        [("AWS_ACCESS_KEY_ID", "a"), ("AWS_SECRET_ACCESS_KEY", "b")],
    );
    let refused = |key| Err(format!("rsm.config.storage.{key}"));
    std::fs::write(&file, "aws.access.key.id=a\nrsm.config.storage.aws.secret.access.key=b")
        .expect("written");
    assert_eq!(origin(&[&named], &others), Ok(format!("keys in {file}")));
    assert_eq!(origin(&[&named, "aws.access.key.id=a"], &others), refused("aws.credentials.file"));
    std::fs::write(&file, "[default]\naws_access_key_id=a\naws_secret_access_key=b\nrole_arn=c")
        .expect("written");
    assert_eq!(origin(&[&named], &others), refused("aws.credentials.file"));
    assert_eq!(origin(&[], &[("AWS_SHARED_CREDENTIALS_FILE", &file)]), Err(file.clone()));
    assert_eq!(origin(&[], &[("AWS_CONFIG_FILE", &file)]), Err(file.clone()));
    std::fs::write(&file, "[default]\nregion=a\n[profile b]\naws_access_key_id=a\naws_secret_access_key=b")
        .expect("written");
    assert_eq!(origin(&[], &[("AWS_CONFIG_FILE", &file)]), Ok("the role of this machine".to_owned()));
    let variables = [("AWS_CONFIG_FILE", &*file), ("AWS_PROFILE", "b")];
    assert_eq!(origin(&[], &variables), Ok(format!("keys in [b] of {file}")));
    std::fs::write(&file, "[ profile  b ] # production\naws_access_key_id=a ; new\naws_secret_access_key=b")
        .expect("written");
    let options = format!("-Daws.profile=b -Daws.configFile={file}");
    let variables = [("KAFKA_OPTS", &*options), ("AWS_PROFILE", "c")];
    assert_eq!(origin(&[], &variables), Ok(format!("keys in [b] of {file}")));

    let azure = |line, variables: &[_]| {
        origin(&[&format!("backend.class={AZURE}"), "azure.container.name=a", line], variables)
    };
    assert_eq!(azure("azure.connection.string=AccountName=a", &[]), refused("azure.connection.string"));
    let certificate = "AZURE_CLIENT_CERTIFICATE_PATH";
    assert_eq!(azure("azure.account.name=a", &[(certificate, "a.pem")]), Err(certificate.to_owned()));
}

#[test]
fn sts_is_in_the_partition_of_the_region_unless_it_is_set() {
    let sts = |region: &str, variable| {
        let variables = [("AWS_ROLE_ARN", "kafka"), ("AWS_WEB_IDENTITY_TOKEN_FILE", "token"), variable];
        let settings = read(&[&format!("s3.region={region}")], &variables).map_err(|error| error.key)?;
        let Place::Bucket(bucket) = settings.place else { panic!("a bucket") };
        let Cloud::S3(S3Settings { credentials: Credentials::WebIdentity { sts, .. }, .. }) = bucket.cloud
        else {
            panic!("a role")
        };
        Ok::<_, String>(sts)
    };
    let name = "AWS_ENDPOINT_URL_STS";
    for (region, variable, expected) in [
        ("us-gov-west-1", (name, ""), "https://sts.us-gov-west-1.amazonaws.com"),
        ("cn-north-1", (name, ""), "https://sts.cn-north-1.amazonaws.com.cn"),
        ("eusc-de-east-1", (name, ""), "https://sts.eusc-de-east-1.amazonaws.eu"),
        ("here", (name, "http://minio:9000\n"), "http://minio:9000/"),
        ("here", ("KAFKA_OPTS", "-Daws.endpointUrlSts=https://sts"), "https://sts:443/"),
    ] {
        assert_eq!(sts(region, variable).as_deref(), Ok(expected));
    }
    assert_eq!(sts("here", (name, "minio")), Err(name.to_owned()));
}

fn source(url: &str) -> Result<StoreSettings, SettingError> {
    let mut properties = of_bucket(&[]);
    properties.set(SOURCES, url);
    StoreSettings::read_sources(&properties, &|_| None).map(|mut sources| sources.remove(0))
}

#[test]
fn the_url_of_a_store_names_it_as_a_source_with_any_prefix() {
    let directory = [&format!("backend.class={FILE_SYSTEM}"), "root=/tier"];
    for (lines, prefix, url) in [
        (&[][..], "", "s3://logs"),
        (&[], "a/b/", "s3://logs/a/b"),
        (&[], "a-", "s3://logs/a-"),
        (&[], "/a/", "s3://logs//a"),
        (&[], "a?b%20c/", "s3://logs/a?b%20c"),
        (&[], "a-/", "s3://logs/a-/"),
        (&[], "/", "s3://logs//"),
        (&[], "a/b", "s3://logs?prefix=a/b"),
        (&[], "a,b&c/", "s3://logs?prefix=a%2Cb%26c/"),
        (&directory, "", "file:///tier"),
        (&directory, "a-/", "file:///tier/a-"),
        (&directory, "a-", "file:///tier?prefix=a-"),
    ] {
        let mut properties = of_bucket(lines);
        properties.set("rsm.config.key.prefix", prefix);
        let (own, source) = (StoreSettings::read(&properties, &|_| None).unwrap(), source(url).unwrap());
        assert_eq!([own.url(), source.url()], [url; 2]);
        assert!(own.has_url(url) && source.has_url(url), "{url}");
        assert!(!own.is_bucket() || source.written_prefix() == prefix, "{url}");
    }
    let bare = source("s3://logs?prefix=a").unwrap();
    assert!(bare.has_alias("s3://logs/a") && !bare.has_url("s3://logs/a"));
}

#[test]
fn a_region_changes_only_its_own_part_of_the_address_of_a_source() {
    let far = source("s3://far/a?region=us-east-2").unwrap();
    assert!(far.has_url("s3://far/a") && far.has_url("s3://far/a?region=any"));
    assert_eq!(far.address(), "https://far.s3.us-east-2.amazonaws.com:443");
    let Place::Bucket(bucket) = far.place else { panic!("a bucket") };
    let Cloud::S3(s3) = bucket.cloud else { panic!("S3") };
    let hosts = ["ap-south-1", "", "a.b", "a/"].map(|region| s3.address_in(region).map(|it| it.host));
    assert_eq!(hosts, [Some("far.s3.ap-south-1.amazonaws.com".into()), None, None, None]);
    for wrong in ["s3://far?region=a/b", "s3://far?region=a&endpoint=b", "file:///tier?region=a"] {
        assert!(source(wrong).is_err(), "{wrong}");
    }
}
