//! The variables from which the services take settings in the images.

/// The variables of this process that are UTF-8; `None` outside the images, where a variable with the prefix of a service may have
/// another purpose.
pub fn service_variables() -> Option<Vec<(String, String)>> {
    std::env::var_os("MILENA_SERVICE_VARIABLES").filter(|value| value == "true")?;
    let texts =
        std::env::vars_os().map(|(name, value)| name.into_string().ok().zip(value.into_string().ok()));
    Some(texts.flatten().collect())
}
